/** Warns when an id drops new work that no run will do. A program that sets `ifExists` or `keepId` has chosen that. */
import { channel } from 'node:diagnostics_channel';
import type { EnqueueJobRequest, EnqueueJobResponse } from '@millrace/proto/v1/jobs';

/** A worker sets `isHeld` of the message if one of its handlers works on the run with that `key`. */
const workers = channel('millrace:held-run');

const CAUSES = {
  stopped: "has ended or failed. To start a new run, pass ifExists: 'replace'",
  own: "is being worked on in this process. To run once more after it, as a handler that enqueues its successor must, pass ifExists: 'after'",
};

const warned = new Set<keyof typeof CAUSES>();

/** Call it for an answer with `repeated`. Each cause is named once in a process. */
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
