/** The public API of @millrace/worker/rx. */
export { controlOf, type PipelineControl } from './control.ts';
export { type FromOptions, fromPoll, fromStream, mergeClusters, type PipelineOptions } from './from.ts';
export type { LeasedJob } from './leased-job.ts';
export {
  type BatchJobsOptions,
  batchJobs,
  filterJobs,
  groupByKey,
  holdJobs,
  type JobHandler,
  type LeasedBatch,
  mergeJobs,
} from './operators.ts';
