/**
 * Resolves the keys of instances that have moved to another partition, where they got new keys. A gateway asks with KEY_LOOKUP when a
 * command has not found its key, and repeats the command with the present one. An instance is frozen while its move is under way.
 */
import { counterOfKey, partitionOfKey, wireKey } from '../../../protocol/key.ts';
import { withMoveRemark } from '../../../protocol/legacy-texts.ts';
import { type AnyRecord, type Rejection, rejection } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { isAllowed } from '../../../protocol/values/schedule.ts';
import type { Processing, Processors } from '../../processing/processing.ts';
import type { State } from '../../state/state.ts';

/** Most instances in the answer to LIST. */
const LISTED_MAX = 1_000;

export const keyLookupCommands: Processors<'KEY_LOOKUP'> = {
  LOCATE(p, { value }) {
    p.answer(p.compose('KEY_LOOKUP', 'LOCATED', -1, locate(p, value.keys)));
    return undefined;
  },
  LIST(p, { value: { withinMs, scopes } }) {
    // A caller may see a called run without its root, so only the tenant counts.
    const moves = p.state.moves.leavingSince(p.nowMs - withinMs, LISTED_MAX).filter(({ tenantId }) => isAllowed(scopes, tenantId));
    const keys = moves.flatMap(({ instanceKeys }) => instanceKeys).slice(0, LISTED_MAX);
    p.answer(p.compose('KEY_LOOKUP', 'LOCATED', -1, { keys: keys.map((key) => wireKey(p.config.partition, key)) }));
    return undefined;
  },
};

function locate({ state, config: { partition } }: Processing, asked: readonly bigint[]): Pick<Value<'KEY_LOOKUP'>, 'keys' | 'place'> {
  const { moves } = state;
  // A request may mix keys from before and after a move.
  const roots = new Set(asked.flatMap((key) => moves.rootOfFormer(key) ?? []));
  const pairs = [...roots].sort((one, other) => one - other).flatMap((root) => moves.formerKeys.get(root)?.pairs ?? []);
  const here = new Map(pairs.map(({ key, otherKey }) => [otherKey, wireKey(partition, key)]));
  const keys = asked.map((key) => here.get(key) ?? key);
  const [first = -1n] = keys;
  const counter = partitionOfKey(first) === partition ? counterOfKey(first) : -1;
  const departure = moves.departureOf(counter);
  if (departure === undefined || departure.phase === 'WAITING') return { keys, place: exists(state, counter) ? 'HERE' : 'UNKNOWN' };
  if (departure.phase === 'SEALED') return { keys, place: 'FROZEN' };
  const there = new Map(departure.value.keys.map(({ key, otherKey }) => [wireKey(partition, key), otherKey]));
  return { keys: keys.map((key) => there.get(key) ?? key), place: 'LEFT' };
}

/**
 * Marks the rejection of a command that has not found its key, if that may have left. The gateway then looks for the key (KEY_LOOKUP).
 * Processors need not know of moves.
 */
export function markedIfMoved(state: State, command: AnyRecord, refusal: Rejection): Rejection {
  const key = refusal.type === 'NOT_FOUND' ? subjectOf(command) : -1;
  if (key < 0 || key > state.moves.lastMovedKey || exists(state, key)) return refusal;
  return rejection('NOT_FOUND', withMoveRemark(refusal.problem), { name: 'MAY_HAVE_MOVED' });
}

function subjectOf(command: AnyRecord): number {
  switch (command.valueType) {
    case 'VARIABLE_DOCUMENT':
      return command.value.scopeKey;
    case 'PROCESS_INSTANCE':
    case 'PROCESS_INSTANCE_CREATION':
    case 'PROCESS_INSTANCE_MODIFICATION':
    case 'PROCESS_INSTANCE_MIGRATION':
    case 'INSTANCE_SUSPENSION':
    case 'AD_HOC_SUB_PROCESS_INSTRUCTION':
    case 'JOB':
    case 'JOB_PROGRESS':
    case 'JOURNAL':
    case 'RUN':
    case 'RUN_OUTPUT':
    case 'INCIDENT':
    case 'USER_TASK':
      return command.key;
    default:
      return -1;
  }
}

function exists({ incidents, jobs, userTasks, elements }: State, key: number): boolean {
  return [incidents, jobs, userTasks].some(({ table }) => table.has(key)) || elements.get(key) !== undefined;
}
