/**
 * Reconciles an enqueued job (a "run") with the `defineJob` definition of its task. The definition supplies the retry options that the
 * enqueuing caller left unset. If the caller set a different value, the run keeps it and the worker logs a warning.
 */
import { type JobDefaults, parseDuration } from '@millrace/client';
import type { RawJob } from '../connection/gateway.ts';
import type { Logger } from '../telemetry/log.ts';

export type DefinitionCheck = (job: RawJob, log: Logger) => void;

/** An option's name, its value in the definition, and a reader of the run's value, which is undefined if the broker does not send it. */
type Comparison = readonly [option: string, defined: unknown, actualOf: (job: RawJob) => unknown];

/** The options of a definition that the worker sends with a failure, for the broker to apply where the run has none. */
export type DefinedOptions = Pick<JobDefaults, 'attempts' | 'backoff' | 'onExhausted'>;

type BackoffMs = { readonly from: number; readonly to: number };

/** The bits of `runUnsetOptions`, by which the broker says which options the caller left unset. `end` stands for `onExhausted`. */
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

/**
 * Extracts the {@link DefinedOptions}; undefined if the definition sets none. Invalid values are left out, because the broker would reject
 * every failure that carried them.
 */
export function definedOptions({ attempts: given = 0, backoff, onExhausted }: JobDefaults): DefinedOptions | undefined {
  const [attempts, from, to] = [given >= 1 && (given | 0) === given ? given : undefined, msOf(backoff?.from), msOf(backoff?.to)];
  return (attempts ?? from ?? to ?? onExhausted) === undefined ? undefined : { attempts, backoff: { from, to }, onExhausted };
}

/**
 * Applies the definition's options to the local copy of a job. The broker adopts them only with the first failure, but the handler's steps
 * and that failure itself already depend on them.
 */
export function supplyOptions(job: RawJob, { attempts, onExhausted }: DefinedOptions): void {
  const { run, retries, runUnsetOptions = 0 } = job;
  if (attempts !== undefined && runUnsetOptions & UNSET.attempts)
    Object.assign(job, { retries: Math.min(retries, attempts), run: { ...run, attempts } });
  if (onExhausted !== undefined && runUnsetOptions & UNSET.end) Object.assign(job, { runFailsWhenExhausted: onExhausted === 'fail' });
}

/**
 * The backoff range for retries of a job's steps. It is `stored`, the run's own range, if the caller set one. Otherwise `stored` holds the
 * broker's defaults, and the definition overrides them.
 */
export function stepBackoffOf(job: RawJob, stored: BackoffMs | undefined, defined: DefinedOptions | undefined): BackoffMs | undefined {
  if (stored === undefined || ((job.runUnsetOptions ?? 0) & UNSET.backoff) === 0) return stored;
  const to = msOf(defined?.backoff?.to);
  const from = msOf(defined?.backoff?.from) ?? Math.min(stored.from, to ?? stored.from);
  return { from, to: Math.max(from, to ?? stored.to) };
}

/** Creates the check, which warns at most once for each option. `taskAttempts` is the task's own cap on the attempts of every run. */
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
