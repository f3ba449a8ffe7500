/** Compares a run with the job definition of its task. That supplies what the caller has left unset, and any other difference is a warning. */
import { type JobDefaults, parseDuration } from '@millrace/client';
import type { RawJob } from '../connection/gateway.ts';
import type { Logger } from '../telemetry/log.ts';

export type DefinitionCheck = (job: RawJob, log: Logger) => void;

/** The name of an option, its value in the definition, and that of a run. The last is undefined if the broker does not tell. */
type Comparison = readonly [option: string, defined: unknown, actualOf: (job: RawJob) => unknown];

/** The options that a run can take over from a failure. */
export type DefinedOptions = Pick<JobDefaults, 'attempts' | 'backoff' | 'onExhausted'>;

type BackoffMs = { readonly from: number; readonly to: number };

/** The bits of `runUnsetOptions`. */
const UNSET = { attempts: 1, backoff: 2, end: 4 };

const STORED_BACKOFF = /"millrace:backoff":"(\d+)-(\d+)"/;

function backoffMsOf({ headersJson, runUnsetOptions = 0 }: RawJob, group: 1 | 2): number | undefined {
  const match = runUnsetOptions & UNSET.backoff ? null : STORED_BACKOFF.exec(headersJson);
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

/** Undefined if the definition sets none of them. A value that `enqueue` would refuse is left out, so that failures can be reported. */
export function definedOptions({ attempts: given = 0, backoff, onExhausted }: JobDefaults): DefinedOptions | undefined {
  const [attempts, from, to] = [given >= 1 && (given | 0) === given ? given : undefined, msOf(backoff?.from), msOf(backoff?.to)];
  return (attempts ?? from ?? to ?? onExhausted) === undefined ? undefined : { attempts, backoff: { from, to }, onExhausted };
}

/** The broker takes the options over only with the first failure. Steps and the failure itself must count with them before that. */
export function supplyOptions(job: RawJob, { attempts, onExhausted }: DefinedOptions): void {
  const { run, retries, runUnsetOptions = 0 } = job;
  if (attempts !== undefined && runUnsetOptions & UNSET.attempts)
    Object.assign(job, { retries: Math.min(retries, attempts), run: { ...run, attempts } });
  if (onExhausted !== undefined && runUnsetOptions & UNSET.end) Object.assign(job, { runFailsWhenExhausted: onExhausted === 'fail' });
}

/** The backoff of a job's steps: `stored`, which has the broker's defaults if the caller left it unset, or then that of the definition. */
export function stepBackoffOf(job: RawJob, stored: BackoffMs | undefined, defined: DefinedOptions | undefined): BackoffMs | undefined {
  if (stored === undefined || ((job.runUnsetOptions ?? 0) & UNSET.backoff) === 0) return stored;
  const to = msOf(defined?.backoff?.to);
  const from = msOf(defined?.backoff?.from) ?? Math.min(stored.from, to ?? stored.from);
  return { from, to: Math.max(from, to ?? stored.to) };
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
