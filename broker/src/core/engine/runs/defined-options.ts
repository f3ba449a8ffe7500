/**
 * Merges the options of a worker's job definition (attempts, backoff, and what follows the last attempt) into an enqueued job whose caller
 * has left them unset. The broker learns those options only when the worker reports a failure.
 */
import { saysGivenBack } from '../../protocol/legacy-texts.ts';
import type { RecordOf } from '../../protocol/record.ts';
import { UNSET } from '../../protocol/values/job-options.ts';
import type { JobRow } from '../state/jobs.ts';

type Command = RecordOf<'JOB'>;

/** Returns the job as if it had been enqueued with those options, and the command FAIL as it would have been sent then. */
export function withDefinedOptions(row: JobRow, command: Command): readonly [JobRow, Command] {
  const [job, defined] = [row.value, command.value];
  const taken = job.run.unsetOptions & defined.run.unsetOptions;
  if (taken === 0) return [row, command];
  const { attempts } = taken & UNSET.attempts ? defined.run : job.run;
  const { backoffFromMs, backoffToMs } = taken & UNSET.backoff ? defined : job;
  const { failsWhenExhausted } = taken & UNSET.end ? defined.run : job.run;
  const added = attempts - job.run.attempts;
  const retries = added < 0 ? Math.min(job.retries, attempts) : job.retries + added;
  const run = { ...job.run, attempts, failsWhenExhausted, unsetOptions: job.run.unsetOptions - taken };
  // A worker normally reports the job's retries minus the attempt just used, and that number is recomputed here. Any other number was
  // chosen by the handler, or is based on the definition's lower attempts already.
  const used = saysGivenBack(defined.errorMessage) ? 0 : 1;
  const asked = defined.retries > 0 && defined.retries === job.retries - used ? retries - used : defined.retries;
  return [
    { ...row, value: { ...job, retries, backoffFromMs, backoffToMs, run } },
    { ...command, value: { ...defined, retries: asked } },
  ];
}
