/** Appliers of FLEET. */
import type { Appliers } from './applier.ts';

export const fleetEvents: Appliers<'FLEET'> = {
  CHANGED(state, { key, value }) {
    state.fleet.change(value);
    state.partition.useKey(value.keyFloor);
    // A removed cluster may have had this id, and its instances may run elsewhere.
    if (value.keyFloor > 0) state.moves.noteMoved(value.keyFloor);
    // Any cluster can become the home, and its definitions must then get higher keys than all that there were.
    if (state.ownsDefinitions) state.partition.useKey(value.knownRevision);
    else state.distributions.receive(key);
    const { versions } = state.definitions;
    for (const { name, highest } of value.succession.deletedVersions)
      if (highest > (versions.get(name)?.highest ?? 0)) versions.put(name, { highest });
  },
  SCHEDULED: (state, { value }) => state.fleet.scheduled(value),
  MOVES_RELEASED(state, { value, timestampMs }) {
    for (const moveKey of value.releasedMoves) state.moves.released.put(moveKey, { sinceMs: timestampMs });
  },
};
