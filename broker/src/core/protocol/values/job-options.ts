/** The options of an enqueued job, as records hold them. A default is the initial value, so nothing is written for it. */
import { enumValue, type FieldValue, flag, hintSince, int, remoteKey, shape, since, text } from '../field.ts';
import { ATTEMPTS_DEFAULT } from '../job-definition.ts';
import { backoffProblem } from '../stored-backoff.ts';

const HOUR_MS = 3_600_000;

/** Those who wait for a result or watch a run must see its end, so neither a size nor a run's `keep` takes it sooner. Milliseconds. */
export const RUN_KEEP_MS_MIN = 30_000;

/** The format of the values and journals of today's runs. Records and the contract call it `edition`. Older callers have format 0. */
export const FORMAT = 2027;

/** In the order of their numbers in the contract. RESTART is that of a retry: it fails unless the run with the id has ended. */
export const IF_EXISTS = ['KEEP', 'REPLACE', 'FAIL', 'AFTER', 'RESTART'] as const;

/** The bits of `unsetOptions`: what the caller has left to the definition of a worker. The contract has the same. */
export const UNSET = { attempts: 1, backoff: 2, end: 4, all: 7 } as const;

/**
 * Declare a new option of a run here, at the end, as a number, a text or a flag. Both shapes below end with these fields. So the job
 * keeps the option, and a failed run, the history and a retry have it, without further code.
 */
export const appendedOptions = {
  /** Bits of {@link UNSET}. In the command JOB FAIL: the options that the worker's definition sets, with their values beside it. */
  unsetOptions: hintSince(6, int()),
  /** Of a retry: when the first of its runs was enqueued. It gets the early messages since then. */
  firstEnqueuedAt: hintSince(6, int(-1)),
};

export const jobOptions = shape({
  attempts: int(ATTEMPTS_DEFAULT),
  backoffFromMs: int(1_000),
  backoffToMs: int(HOUR_MS),
  priority: int(),
  delayMs: int(),
  debounceMs: int(),
  /** How long the id stays taken after the end. */
  keepIdMs: int(24 * HOUR_MS),
  /** Of a run that holds an id: the key with which it began. Of an answer: the run that has the id. */
  runKey: remoteKey(),
  /** Of a job with an id: its generated process, within which the id is unique. A migration does not change it. */
  idScope: text(),
  /** Of a job without an id: which of the jobs with its request id it is, from 1. */
  requestPart: int(),
  failsWhenExhausted: since(4, flag()),
  /** How long the history keeps the run. -1: as long as any instance. */
  keepCompletedMs: since(4, int(-1)),
  keepFailedMs: since(4, int(-1)),
  ifExists: since(4, enumValue(IF_EXISTS, 'KEEP')),
  /** Workers do not get the job before this time. */
  atMs: since(4, int(-1)),
  /** A debounce ends so long after its first call. -1: never. */
  debounceMaxMs: since(4, int(-1)),
  queue: since(4, text()),
  /** With AFTER: the id has at most one run that has not started, which gets the input, the time and the options of each call. */
  latestWins: since(5, flag()),
  /** That of its caller; 0: none. It matters for the limit of failed runs, and workers are told. */
  edition: since(5, int()),
  /** Of the retry of a run that has ended: the key of that one. The limit of failed runs does not refuse it. */
  retryOf: since(5, remoteKey()),
  /** Of a debounced run that has taken its id from a completed one: the id stays taken until this time. */
  keptUntilMs: since(5, int(-1)),
  /** Of a run with an id in a sequence. The members above with these names are then those of the sequence. */
  inSequence: since(5, shape({ id: text(), idScope: text(), ifExists: enumValue(IF_EXISTS, 'KEEP'), runKey: remoteKey() })),
  ...appendedOptions,
});

/** The options that the job of a run keeps, so that they move and are paged out with it. */
export const runOptions = shape({
  id: text(),
  attempts: int(ATTEMPTS_DEFAULT),
  failsWhenExhausted: flag(),
  keepIdMs: int(24 * HOUR_MS),
  keepCompletedMs: int(-1),
  keepFailedMs: int(-1),
  queue: text(),
  /** The last attempt that has added work to the journal. Attempts and backoff count from there. */
  renewedIn: int(1),
  /** The run has taken a message before one of its restarts. */
  hasReceived: flag(),
  /** The job is not the first of its run, or continues a run that has ended. */
  hasRestarted: since(5, flag()),
  /** The `id` is one within a sequence, so the business id does not tell it. */
  isInSequence: since(5, flag()),
  /** That of its caller; 0: none. */
  edition: since(5, int()),
  ...appendedOptions,
});

export type RunOptions = FieldValue<typeof runOptions>;

/** The options of a run whose caller gives none. The initial ones are those of callers with format 0. */
export const DEFAULT_RUN_OPTIONS: RunOptions = runOptions.complete({ failsWhenExhausted: true, edition: FORMAT });

/** The same for each value of `unsetOptions`. */
export const DEFAULTS_BY_UNSET: readonly RunOptions[] = Array.from({ length: UNSET.all + 1 }, (_, unsetOptions) =>
  runOptions.complete({ ...DEFAULT_RUN_OPTIONS, unsetOptions }),
);

type KeptOption = keyof JobOptions & keyof RunOptions;

const COMPARED = Object.keys(runOptions.fields).filter((name) => name in jobOptions.fields && name !== 'unsetOptions') as KeptOption[];

/** Whether the options that a caller gives and its run keeps are as in `defaults`. `unsetOptions` does not count. */
export function hasRunDefaults(options: Pick<RunOptions, KeptOption>, defaults = runOptions.initial): boolean {
  for (const name of COMPARED) if (options[name] !== defaults[name]) return false;
  return true;
}

export type JobOptions = FieldValue<typeof jobOptions>;

/** Why a job cannot have these options; undefined if it can. */
export function jobOptionsProblem(options: JobOptions): string | undefined {
  if (options.attempts < 1) return `Expected at least 1 attempt, but there are ${options.attempts}`;
  if (options.edition !== 0 && options.edition !== FORMAT)
    return `Expected the format ${FORMAT} or 0 in 'edition', but it is ${options.edition}: a later one needs a newer broker`;
  const negative = (['delayMs', 'debounceMs', 'keepIdMs'] as const).find((name) => options[name] < 0);
  if (negative !== undefined) return `Expected a ${negative.slice(0, -2)} of 0 ms or more, but it is ${options[negative]} ms`;
  if (Math.min(options.keepCompletedMs, options.keepFailedMs) < -1)
    return 'Expected to keep a run for 0 ms or more, but the time is negative';
  return backoffProblem({ fromMs: options.backoffFromMs, toMs: options.backoffToMs });
}
