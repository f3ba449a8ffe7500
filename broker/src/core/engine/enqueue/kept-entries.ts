/** Decides which entries of its journal a run keeps when it is retried. */
import type { Problem } from '../../protocol/problem.ts';
import type { Entry } from '../state/journals.ts';

/** The entries before the first one with this name, and any key. `settled` are in their order. */
export function entriesBefore<E extends Pick<Entry, 'name'>>(settled: readonly E[], name: string): readonly E[] | Problem {
  const index = settled.findIndex((entry) => entry.name === name || entry.name.startsWith(`${name}[`));
  if (index >= 0) return settled.slice(0, index);
  return {
    problem: `Expected a finished step '${name}' in the journal of the run, but there is none: without a step, a failed run goes on behind its last one`,
  };
}

/**
 * Leaves out the failures after which the handler has begun nothing that it keeps: a replay would only end with them again.
 * One that it has acted on stays, because the later entries depend on it.
 */
export function withoutFinalFailures<E extends Pick<Entry, 'isFailed' | 'startTime' | 'endTime'>>(settled: readonly E[]): readonly E[] {
  const kept: E[] = [];
  let lastStart = Number.NEGATIVE_INFINITY;
  for (const entry of settled.toReversed()) {
    if (entry.isFailed && lastStart < entry.endTime) continue;
    kept.push(entry);
    lastStart = Math.max(lastStart, entry.startTime);
  }
  return kept.reverse();
}
