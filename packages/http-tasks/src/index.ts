/** The public API of @millrace/http-tasks. */
export { type HttpTaskOptions, httpJobType, httpTask } from './http-task.ts';
export { type HttpWorkerOptions, serveHttpTasks } from './serve.ts';
