/**
 * Encodes the options of a run (an enqueued job) for the history database. They are a JSON array without names, to save space in the many
 * rows that have one. The queue and the priority are left out, because they have columns of their own.
 */
import { appendedOptions, type JobOptions, jobOptions, type RunOptions } from './values/job-options.ts';

/** `idInSequence`: the run's own id if it is in a sequence (runs that wait for each other); otherwise empty. */
export type UnpackedOptions = JobOptions & { readonly idInSequence: string };

const INITIAL: UnpackedOptions = { ...jobOptions.initial, idInSequence: '' };

/** These are always written. Of the others, those at the end that have their initial values are left out. */
const FIRST = ['attempts', 'backoffFromMs', 'backoffToMs', 'failsWhenExhausted', 'keepIdMs', 'keepCompletedMs', 'keepFailedMs'] as const;
const NAMES = [...FIRST, 'idInSequence', 'edition', ...(Object.keys(appendedOptions) as (keyof typeof appendedOptions)[])] as const;

export function packRunOptions(run: RunOptions, { backoffFromMs, backoffToMs }: Pick<JobOptions, 'backoffFromMs' | 'backoffToMs'>): string {
  const unsetOptions = run.edition === 0 ? 0 : run.unsetOptions;
  const all = { ...run, backoffFromMs, backoffToMs, idInSequence: run.isInSequence ? run.id : '', unsetOptions };
  const count = Math.max(FIRST.length, NAMES.findLastIndex((name) => all[name] !== INITIAL[name]) + 1);
  return JSON.stringify(NAMES.slice(0, count).map((name) => all[name]));
}

/** Null stands for the initial options. Values that a later release has appended are ignored. */
export function unpackRunOptions(text: string | null): UnpackedOptions {
  if (text === null) return INITIAL;
  const values = JSON.parse(text) as readonly unknown[];
  return { ...INITIAL, ...Object.fromEntries(NAMES.slice(0, values.length).map((name, index) => [name, values[index]])) };
}
