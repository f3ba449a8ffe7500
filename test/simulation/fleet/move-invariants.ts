/** The promises of moves, in the form of `invariants.ts`. */
import type { Logs } from './logs.ts';
import type { Roamers } from './roamers.ts';

export interface MoveEvidence {
  readonly logs: Logs;
  readonly roamers?: Roamers;
  readonly wasLost: boolean;
}

/** What must never happen. */
export function moveViolation({ logs: { moves }, roamers, wasLost }: MoveEvidence): string | undefined {
  for (const { instanceKey, arrivals, atSource } of moves.sealed.values()) {
    if (arrivals.length > 1) return `imported twice: one move has made ${arrivals.join(' and ')} of instance ${instanceKey}`;
    if (arrivals.length > 0 && atSource === 'thawed')
      return `two copies run: instance ${instanceKey} was thawed, and also runs as ${arrivals[0]}`;
  }
  // A cluster that was lost makes an offer again that it has no answer to.
  const message = wasLost ? undefined : repeated(moves.taken);
  if (message !== undefined) return `message twice: an instance has taken ${message} twice`;
  const miss = wasLost ? undefined : roamers?.misses[0];
  return miss === undefined ? repeated(moves.steps) : `old key lost: ${miss}`;
}

/** What must have happened some time after the last fault. */
export function unfinishedMove({ logs: { moves, instances }, roamers, wasLost }: MoveEvidence): string | undefined {
  for (const { instanceKey, arrivals, atSource } of moves.sealed.values()) {
    if (atSource === 'frozen') return `stays frozen: instance ${instanceKey}`;
    if (atSource === 'left' && arrivals.length === 0) return `instance lost: ${instanceKey} has left, and has arrived nowhere`;
  }
  const message = wasLost ? undefined : [...(roamers?.notes ?? []), ...moves.awaitedPings].find((one) => !moves.taken.includes(one));
  if (message !== undefined) return `message lost: ${message} does not reach its instance`;
  const mark = roamers?.marks.find(({ firstKey, name }) => !(name in (instances.get(firstKey)?.variables ?? {})));
  return mark && `old key lost: instance ${mark.firstKey} lacks the variable ${mark.name}`;
}

function repeated(texts: readonly string[]): string | undefined {
  const seen = new Set<string>();
  return texts.find((text) => seen.size === seen.add(text).size);
}
