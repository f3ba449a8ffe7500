/**
 * The target's side of a move. A move takes a running root instance, with all that it has called, from a source partition to a target
 * partition, where it gets new keys. The target takes the instance or refuses it. It stores that verdict, so every repeat of the request
 * gets the same one.
 */
import { counterOfKey, partitionOfKey, wireKey } from '../../../protocol/key.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import { instanceMove } from '../../../protocol/values/instance-move.ts';
import { type InstanceRows, isEmpty, type KeyPair } from '../../../protocol/values/instance-rows.ts';
import { type Processing, partitionIdOf } from '../../processing/processing.ts';
import { adoptSchedules } from '../../runs/schedules/moving.ts';
import type { Move } from '../../state/moves.ts';
import { clientKeysOf, instanceKeysOf } from './collect-rows.ts';
import { CANCELED, membersOf, obstacle, targetObstacle } from './obstacles.ts';
import { offerJobs } from './offer-jobs.ts';
import { adoptJobs, renumber, withJobIds } from './renumber.ts';
import { returnJobs } from './returned-jobs.ts';
import { adoptSubscriptions, isReaddressing, requestReaddressing } from './subscriptions.ts';

/** Processes a request of the source. It may come twice or late. */
export function importInstance(p: Processing, { value: request }: RecordOf<'INSTANCE_MOVE'>): undefined {
  const { moveKey } = request;
  const verdict = p.state.moves.verdictOn(moveKey) ?? (p.state.moves.isSettled(moveKey) ? recall(p, request) : decide(p, request));
  returnJobs(p, request);
  p.send(partitionIdOf(p.config, moveKey), 'INSTANCE_MOVE', 'CONCLUDE', counterOfKey(moveKey), {
    moveKey,
    obstacle: verdict.obstacle,
    reason: verdict.reason,
    keys: verdict.keys.map(({ key, otherKey }) => ({ key: counterOfKey(otherKey), otherKey: wireKey(p.config.partition, key) })),
    needs: { ...instanceMove.codec.initial.needs, members: membersOf(p) },
    returnedJobs: request.returnedJobs,
    isSettled: !verdict.keys.some(({ key }) => isReaddressing(p, key)),
  });
}

function decide(p: Processing, sent: Move): Move {
  const field = (['rowsOfLevel6', 'rowsOfLevel5', 'rowsOfLevel4', 'rowsOfLevel3'] as const).find((name) => !isEmpty(sent[name]));
  const request = field === undefined ? sent : { ...sent, rows: sent[field], [field]: sent.rows };
  const { moveKey, firstUnsettled } = request;
  const refusal = isEmpty(request.rows) ? CANCELED : targetObstacle(p, request);
  if (refusal === undefined) return arrive(p, request);
  return p.emit('INSTANCE_MOVE', 'DECLINED', -1, { moveKey, firstUnsettled, ...refusal }).value;
}

/** Answers a request whose verdict is forgotten. Mostly it is only late, but a source restored from a backup needs the verdict again. */
function recall(p: Processing, { moveKey, keys }: Move): Move {
  const { moves } = p.state;
  const asked = new Set(keys.map(({ key }) => wireKey(partitionOfKey(moveKey), key)));
  const [root = -1n] = asked;
  const pairs = moves.formerKeys.get(moves.rootOfFormer(root))?.pairs;
  if (pairs !== undefined) return instanceMove.codec.complete({ keys: pairs.filter(({ otherKey }) => asked.has(otherKey)) });
  return instanceMove.codec.complete(obstacle('CANCELED', 'its cluster was restored during the move, and the target does not have it'));
}

function arrive(p: Processing, request: Move): Move {
  const source = partitionOfKey(request.moveKey);
  const { rows: numbered, newKeyOf } = renumber(withJobIds(request.rows, source), () => p.nextKey());
  const keys = request.keys.map(({ key }) => ({ key: newKeyOf(key), otherKey: wireKey(source, key) }));
  const { key: processInstanceKey, otherKey } = keys[0] as KeyPair;
  const leased = numbered.jobs.filter(({ state }) => state === 'ACTIVATED').map(({ key }) => key);
  const rows: InstanceRows = {
    ...numbered,
    jobs: adoptJobs(numbered, source, p.config.deploymentPartition),
    subscriptions: adoptSubscriptions(p, source, request.rows, numbered),
    // Request ids and waiting callers stay at the source.
    creations: numbered.creations.map((row) => ({ ...row, value: { ...row.value, requestId: '', awaitedBy: 0, fetchVariables: [] } })),
    formerKeys: numbered.elements.length === 0 ? [] : [{ key: processInstanceKey, pairs: formerKeysOf(numbered, keys), leased }],
    schedules: adoptSchedules(p, numbered),
  };
  const arrived = { ...request, processInstanceKey, otherKey, instanceKeys: instanceKeysOf(rows), keys, rows };
  // The key of this event is above those of the rows, so a replay takes them all.
  p.emitWhole('INSTANCE_MOVE', 'ARRIVED', p.nextKey(), arrived);
  offerJobs(p, rows);
  requestReaddressing(p, rows);
  return arrived;
}

/** The keys of this move and of earlier ones, as far as their rows still exist. */
function formerKeysOf(rows: InstanceRows, keys: readonly KeyPair[]): readonly KeyPair[] {
  const existing = new Set(clientKeysOf(rows));
  return [...(rows.formerKeys[0]?.pairs ?? []), ...keys].filter(({ key }) => existing.has(key));
}
