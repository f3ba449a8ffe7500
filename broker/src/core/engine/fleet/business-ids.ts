/** The business ids of running instances, which clusters compare after one was given up or went back in time. It only reads the state. */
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

/** Those of `names` that an instance has here. A frozen one does not count, because the target of its move may have it, too. */
export function runningAmong({ creations, moves }: State, names: readonly string[]): readonly string[] {
  creations.requireHolders(names);
  return names.filter((name) => {
    const key = creations.holderOf(name);
    return key !== undefined && moves.departureOf(key)?.phase !== 'SEALED';
  });
}
