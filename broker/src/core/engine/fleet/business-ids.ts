/**
 * Lists and looks up the business ids of running instances. After a cluster of a fleet was given up or restored, the clusters compare these
 * to find ids that run twice. It only reads the state.
 */
import type { State } from '../state/state.ts';

/** Most ids that a cluster lists, and most characters in them, so that they fit into one gRPC message. */
const LISTED_IDS_MAX = 10_000;
const LISTED_CHARACTERS_MAX = 1_000_000;

export function withinLimits(names: Iterable<string>): readonly string[] {
  const listed: string[] = [];
  let characters = 0;
  for (const name of names) {
    characters += name.length;
    if (listed.length === LISTED_IDS_MAX || characters > LISTED_CHARACTERS_MAX) break;
    listed.push(name);
  }
  return listed;
}

/** Those of `names` that an instance has here. One that is frozen for a move does not count, because the move's target may have it, too. */
export function runningAmong({ creations, moves }: State, names: readonly string[]): readonly string[] {
  creations.requireHolders(names);
  return names.filter((name) => {
    const key = creations.holderOf(name);
    return key !== undefined && moves.departureOf(key)?.phase !== 'SEALED';
  });
}
