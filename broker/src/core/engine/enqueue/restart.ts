/** Begins a run anew. It gets another job, so no worker can mix up the two journals or their idempotency keys. */
import type { RecordOf } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { allAttempts } from '../lifecycle/attempt-numbers.ts';
import type { ElementContext } from '../lifecycle/element-context.ts';
import { createJob } from '../lifecycle/jobs.ts';
import { withdrawEntries } from '../lifecycle/journal.ts';
import { replaceLocal } from '../lifecycle/variables.ts';
import type { Processing } from '../processing.ts';
import { openRun } from './open-run.ts';

type Job = Value<'JOB'>;

/** Returns the event that ends the old job. */
export function restartRun(context: ElementContext, jobKey: number, job: Job, input: string, isForMessages: boolean): RecordOf<'JOB'> {
  const { p } = context;
  const { type, priority, processInstanceKey, bpmnProcessId, tenantId, enqueuedAt, parkDelayMs } = job;
  withdrawEntries(p, jobKey);
  // The time for which the history keeps the run must not begin yet.
  const ended = p.emit('JOB', 'COMPLETED', jobKey, { ...job, run: { ...job.run, keepCompletedMs: -1 } });
  replaceLocal(p, job, context.key, '{}');
  replaceLocal(p, job, processInstanceKey, input);
  const plan = { type, priority, retries: allAttempts(job), headers: {}, backoff: { fromMs: job.backoffFromMs, toMs: job.backoffToMs } };
  createJob(context, plan, { enqueuedAt, parkDelayMs, run: { ...job.run, renewedIn: 1, isForMessages } });
  p.emit('RUN', 'RESTARTED', processInstanceKey, { processInstanceKey, bpmnProcessId, tenantId, jobKey });
  return ended;
}

/**
 * The input with which a run must begin anew in place of completing: that of an unread message which would have started a run.
 * A job that began for such messages and has taken none ends the chain, unless another has come since.
 */
export function inputOfUnread(p: Processing, jobKey: number, { processInstanceKey, run }: Job): string | undefined {
  const { journals } = p.state;
  const mailbox = journals.mailboxOf(processInstanceKey);
  if (mailbox.size === 0 || openRun(p, processInstanceKey) === undefined) return undefined;
  const hasTaken = journals
    .of(jobKey)
    .settledAfter(0)
    .some(({ takenKey }) => takenKey >= 0);
  return journals.entries.get(mailbox.firstWithInput(run.isForMessages && !hasTaken ? jobKey : 0) ?? -1)?.value.keptValue;
}
