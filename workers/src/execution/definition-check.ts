/** Warns when a run has other options than the job definition of its task. Only the caller of `enqueue` chooses them. */
import { type JobDefaults, parseDuration } from '@millrace/client';
import type { RawJob } from '../connection/gateway.ts';
import type { Logger } from '../telemetry/log.ts';

export type DefinitionCheck = (job: RawJob, log: Logger) => void;

/** The name of an option, its value in the definition, and that of a run. The last is undefined if the broker does not tell. */
type Comparison = readonly [option: string, defined: unknown, actualOf: (job: RawJob) => unknown];

const STORED_BACKOFF = /"millrace:backoff":"(\d+)-(\d+)"/;

function backoffMsOf({ headersJson }: RawJob, group: 1 | 2): number | undefined {
  const match = STORED_BACKOFF.exec(headersJson);
  return match === null ? undefined : Number(match[group]);
}

function onExhaustedOf({ runFailsWhenExhausted }: RawJob): JobDefaults['onExhausted'] {
  if (runFailsWhenExhausted === undefined) return undefined;
  return runFailsWhenExhausted ? 'fail' : 'incident';
}

/** A duration that is not valid is for `enqueue` to refuse: the worker can serve the type all the same. */
function msOf(duration: JobDefaults['delay']): number | undefined {
  try {
    return duration === undefined ? undefined : parseDuration(duration);
  } catch {
    return undefined;
  }
}

/** Each option that the definition sets is reported once. `taskAttempts` lowers the attempts of every run. */
export function definitionCheck({ attempts, backoff, onExhausted, queue }: JobDefaults, taskAttempts?: number): DefinitionCheck {
  const effective = (count = 0): number => Math.min(count, taskAttempts ?? count);
  const comparisons: readonly Comparison[] = [
    ['attempts', attempts, ({ run }) => (effective(run?.attempts) === effective(attempts) ? attempts : run?.attempts)],
    ['backoff.from', msOf(backoff?.from), (job) => backoffMsOf(job, 1)],
    ['backoff.to', msOf(backoff?.to), (job) => backoffMsOf(job, 2)],
    ['onExhausted', onExhausted, onExhaustedOf],
    ['queue', queue, (job) => onExhaustedOf(job) && (job.runQueue ?? null)],
  ];
  const unreported = new Set(comparisons.filter(([, defined]) => defined !== undefined));
  return (job, log) => {
    // The job of a process has the options of its model.
    if (job.run === undefined) return;
    for (const comparison of unreported) {
      const [option, defined, actualOf] = comparison;
      const actual = actualOf(job);
      if (actual === undefined || actual === defined) continue;
      unreported.delete(comparison);
      const fields = { code: 'worker-definition-differs', type: job.type, jobKey: job.key, option, defined, actual };
      log.warn('a run differs from its job definition, and keeps its own option: enqueue with the definition, or pass the option', fields);
    }
  };
}
