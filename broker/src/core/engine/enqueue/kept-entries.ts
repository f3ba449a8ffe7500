/** Decides which entries of its journal a run keeps when it is retried. */

import type { Problem } from '../../protocol/problem.ts';
import { LOST } from '../../protocol/values/journal.ts';
import type { Entry } from '../state/journals.ts';

type Settled = Pick<Entry, 'kind' | 'name' | 'isFailed' | 'startTime' | 'endTime'> & { readonly failureType: string | null };

/** Such a receive stays as long as the winner of its race. If it were opened again, it would take a message. */
function hasLostRace({ kind, failureType }: Settled): boolean {
  return kind === 'WAIT' && failureType === LOST;
}

/** Whether an entry has this name, and any key. */
export function isNamed(entry: Pick<Entry, 'name'>, name: string): boolean {
  return entry.name === name || entry.name.startsWith(`${name}[`);
}

/** The entries before the first one with this name, and any key. `settled` are in their order. */
export function entriesBefore<E extends Settled>(settled: readonly E[], name: string): readonly E[] | Problem {
  const index = settled.findIndex((entry) => isNamed(entry, name));
  const lastEnd = settled[index - 1]?.endTime ?? -1;
  if (index >= 0) return settled.filter((entry, at) => at < index || (at > index && hasLostRace(entry) && entry.startTime < lastEnd));
  return {
    problem: `Expected a finished step '${name}' in the journal of the run, but there is none: without a step, a failed run goes on behind its last one`,
  };
}

/**
 * Leaves out the failures after which the handler has begun nothing that it keeps: a replay would only end with them again.
 * One that it has acted on stays, because the later entries depend on it.
 */
export function withoutFinalFailures<E extends Settled>(settled: readonly E[]): readonly E[] {
  const kept: E[] = [];
  let lastStart = Number.NEGATIVE_INFINITY;
  for (const entry of settled.toReversed()) {
    if (entry.isFailed && lastStart < entry.endTime && !hasLostRace(entry)) continue;
    kept.push(entry);
    lastStart = Math.max(lastStart, entry.startTime);
  }
  return kept.reverse();
}
