/** The promises of moves, in the form of `invariants.ts`. */
import type { Excuses } from './call-times.ts';
import type { Logs } from './logs.ts';
import type { Roamers } from './roamers.ts';

export interface MoveEvidence {
  readonly logs: Logs;
  readonly roamers?: Roamers;
  readonly wasLost: boolean;
  /** Default: nothing is excused. */
  readonly excuses?: Excuses;
}

/** What must never happen. */
export function moveViolation({ logs: { moves }, roamers, wasLost, excuses }: MoveEvidence): string | undefined {
  for (const { instanceKey, arrivals, atSource } of moves.sealed.values()) {
    if (arrivals.length > 1) return `imported twice: one move has made ${arrivals.join(' and ')} of instance ${instanceKey}`;
    if (arrivals.length > 0 && atSource === 'thawed')
      return `two copies run: instance ${instanceKey} was thawed, and also runs as ${arrivals[0]}`;
  }
  // A cluster that was lost makes an offer again that it has no answer to.
  const message = wasLost ? undefined : repeats(moves.taken).find((one) => !excuses?.('messageTwice', one, moves.takenMs.get(one)));
  if (message !== undefined) return `message twice: an instance has taken ${message} twice`;
  const miss = wasLost ? undefined : roamers?.misses.find(({ name }) => !excuses?.('callLost', name));
  return miss === undefined ? repeats(moves.steps)[0] : `old key lost: ${miss.name} of ${miss.firstKey}: ${miss.problem}`;
}

/** What must have happened some time after the last fault. */
export function unfinishedMove({ logs: { moves, instances }, roamers, wasLost, excuses }: MoveEvidence): string | undefined {
  for (const { instanceKey, arrivals, atSource } of moves.sealed.values()) {
    if (atSource === 'frozen') return `stays frozen: instance ${instanceKey}`;
    if (atSource === 'left' && arrivals.length === 0) return `instance lost: ${instanceKey} has left, and has arrived nowhere`;
  }
  const note = roamers?.notes.find(({ variables }) => !moves.taken.includes(variables) && !excuses?.('messageLost', variables));
  const pings = moves.awaitedPings.filter((one) => roamers?.orphanedPings.has(one) !== true);
  const ping = pings.find((one) => !moves.taken.includes(one) && !excuses?.('messageLost', one));
  const message = wasLost ? undefined : (note?.variables ?? ping);
  if (message !== undefined) return `message lost: ${message} does not reach its instance`;
  const mark = roamers?.marks.find(
    ({ firstKey, name }) => !(name in (instances.get(firstKey)?.variables ?? {})) && !excuses?.('callLost', name),
  );
  return mark && `old key lost: instance ${mark.firstKey} lacks the variable ${mark.name}`;
}

function repeats(texts: readonly string[]): readonly string[] {
  const seen = new Set<string>();
  return texts.filter((text) => seen.size === seen.add(text).size);
}
