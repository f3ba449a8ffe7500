/** The list of all scenarios. */

import { attemptScenarios } from './attempt-scenarios.ts';
import { cancelScenarios } from './cancel-scenarios.ts';
import { failureScenarios } from './failure-scenarios.ts';
import { handleScenarios } from './handle-scenarios.ts';
import { isolationScenarios } from './isolation-scenarios.ts';
import { jobScenarios } from './job-scenarios.ts';
import { resultScenarios } from './result-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { shutdownScenarios } from './shutdown-scenarios.ts';
import { stepScenarios } from './step-scenarios.ts';
import { tokenScenarios } from './token-scenarios.ts';

/** All scenarios, in the order of the table of results. */
export const scenarios: readonly Scenario[] = [
  ...jobScenarios,
  ...isolationScenarios,
  ...resultScenarios,
  ...cancelScenarios,
  ...attemptScenarios,
  ...stepScenarios,
  ...handleScenarios,
  ...failureScenarios,
  ...tokenScenarios,
  ...shutdownScenarios,
];
