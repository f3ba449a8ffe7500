/** The operations that answer queries about instances, and about everything that belongs to them. */
import type { Operation } from '../operation.ts';
import { decisionQueries } from './decisions.ts';
import { definitionQueries } from './definitions.ts';
import { instanceStatistics } from './instance-statistics.ts';
import { instanceQueries } from './instances.ts';
import { jobStatistics } from './job-statistics.ts';
import { userTaskQueries } from './user-tasks.ts';

export const queries: readonly Operation[] = [
  ...instanceQueries,
  ...userTaskQueries,
  ...definitionQueries,
  ...decisionQueries,
  ...instanceStatistics,
  ...jobStatistics,
];
