/** The public API of @millrace/nestjs. */
export { InjectClient, OnJob, type OnJobDecorator } from './decorators.ts';
export type { JobRequest } from './handlers.ts';
export { MillraceModule } from './module.ts';
export { MILLRACE_CLIENT, type MillraceAsyncOptions, type MillraceOptions } from './options.ts';
export { MillraceWorker } from './worker.ts';
