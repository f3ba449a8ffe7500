/**
 * Released moves. When an instance moves to a cluster that is given up before it answers (its verdict), the source releases the move, and
 * the instance runs on at the source. The target may have taken the instance all the same. So released moves are remembered, and compared
 * with the target's arrivals before that cluster may return with a second copy.
 *
 * A wire key is a key as clients see it, including its partition.
 */
import { entryOf, isLinked } from '../../../protocol/fleet-list.ts';
import { wireKey } from '../../../protocol/key.ts';
import type { EngineConfig, Processing } from '../../processing/processing.ts';
import { clusterIdOf } from '../../routing/membership.ts';
import type { Move } from '../../state/moves.ts';
import type { State } from '../../state/state.ts';

/** Most released moves that a partition remembers. One failure releases up to 100 of each batch operation. */
const RELEASED_MAX = 50_000;

/** An instance whose source may not know that it has arrived. It runs here, or may have moved on. Both are wire keys. */
export interface Arrival {
  readonly moveKey: string;
  readonly instanceKey: string;
}

/** The state of a move's target cluster. A lost one may return with the instance. A removed one is let in again only without it. */
export function targetState({ state, config }: Pick<Processing, 'state' | 'config'>, { clusterId, needs }: Move): string {
  if (clusterId === clusterIdOf(config)) return 'active';
  const { list } = state.fleet;
  const entry = list && entryOf(list, clusterId);
  return entry?.identity === needs.identity ? entry.state : 'removed';
}

/** Whether a move can get no verdict until an operator has brought its target or its source cluster back into the fleet. */
export function isStranded(p: Processing, move: Move): boolean {
  const ownId = clusterIdOf(p.config);
  const own = p.state.fleet.list && entryOf(p.state.fleet.list, ownId);
  return move.clusterId !== ownId && (own === undefined || !isLinked(own) || targetState(p, move) === 'lost');
}

/** Stores moves as released, by their wire keys. */
export function rememberReleased(p: Processing, moveKeys: readonly string[]): void {
  const { released } = p.state.moves;
  const releasedMoves = moveKeys.filter((key) => !released.has(key)).slice(0, RELEASED_MAX - released.size);
  if (releasedMoves.length > 0) p.emit('FLEET', 'MOVES_RELEASED', -1, { releasedMoves });
}

/** The wire keys of the moves that are released, or will be when they are due. */
export function releasedMovesOf(state: State, config: EngineConfig): readonly string[] {
  const { released, departures } = state.moves;
  const doomed = [...departures.entries()].filter(
    ([, { phase, value }]) => phase === 'SEALED' && targetState({ state, config }, value) === 'removed',
  );
  return [...[...released.entries()].map(([key]) => key), ...doomed.map(([, { value }]) => String(value.moveKey))];
}

/**
 * The instances that have arrived here and may still run. This is called outside an engine step, so it must not read element instances,
 * which may be in the store only.
 */
export function arrivalsOf({ moves }: State, config: EngineConfig): readonly Arrival[] {
  const mayRun = (root: number): boolean => moves.formerKeys.has(root) || root <= moves.lastMovedKey;
  return moves
    .verdicts()
    .filter(({ obstacle, processInstanceKey }) => obstacle === 'NONE' && mayRun(processInstanceKey))
    .map(({ moveKey, processInstanceKey }) => ({
      moveKey: String(moveKey),
      instanceKey: String(wireKey(config.partition, processInstanceKey)),
    }));
}
