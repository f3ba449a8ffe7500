/** The public API of @millrace/conformance: the scenarios and the function that runs them. */
export type { ClientProgram, Harness, ProgramExit, WorkerSettings } from './harness.ts';
export { type RunOptions, runScenarios, type ScenarioResult } from './run-scenarios.ts';
export type { Judgement, Scenario } from './scenario.ts';
export { scenarios } from './scenarios.ts';
