/**
 * Warns when `enqueue` drops a job as a duplicate of an existing one (a "run") that will probably not do the new work: the run has ended or
 * failed, or a handler in this process is already working on it. Callers that set `ifExists` or `keepId` chose this, and get no warning.
 */
import { channel } from 'node:diagnostics_channel';
import type { EnqueueJobRequest, EnqueueJobResponse } from '@millrace/proto/v1/jobs';

/** Workers in this process subscribe to this channel. They set a message's `isHeld` if a handler is working on the run with its `key`. */
const workers = channel('millrace:held-run');

const CAUSES = {
  stopped: "has ended or failed. To start a new run, pass ifExists: 'replace'",
  own: "is being worked on in this process. To run once more after it, as a handler that enqueues its successor must, pass ifExists: 'after'",
};

const warned = new Set<keyof typeof CAUSES>();

/** Call it for a response that reports a duplicate (`repeated`). Each cause is warned of once in a process. */
export function warnOfDroppedWork(
  { type, ifExists, keepIdMs }: EnqueueJobRequest,
  { stopped, processInstanceKey }: EnqueueJobResponse,
): void {
  const cause = stopped ? 'stopped' : 'own';
  if (ifExists !== undefined || keepIdMs || warned.has(cause)) return;
  const query = { key: String(processInstanceKey), isHeld: false };
  if (!stopped) workers.publish(query);
  if (!stopped && !query.isHeld) return;
  warned.add(cause);
  process.emitWarning(
    `A job '${type}' was not enqueued, because its id belongs to run ${query.key}, which ${CAUSES[cause]}. ifExists: 'keep' turns this warning off.`,
    { code: 'millrace-job-dropped' },
  );
}
