/** The operations that answer questions about instances, and about everything that belongs to them. */
import type { Operation } from '../operation.ts';
import { decisionQuestions } from './decisions.ts';
import { definitionQuestions } from './definitions.ts';
import { instanceStatistics } from './instance-statistics.ts';
import { instanceQuestions } from './instances.ts';
import { jobStatistics } from './job-statistics.ts';
import { userTaskQuestions } from './user-tasks.ts';

export const questions: readonly Operation[] = [
  ...instanceQuestions,
  ...userTaskQuestions,
  ...definitionQuestions,
  ...decisionQuestions,
  ...instanceStatistics,
  ...jobStatistics,
];
