/**
 * The source's side of a move. A move takes a running root instance, with all that it has called, from a source partition to a target
 * partition, where it gets new keys.
 *
 * The phases: WAITING while the instance still runs; SEALED when its rows have left their tables and were sent, so that it is frozen; MOVED
 * when the target's answer, its verdict, is positive; SETTLED when no subscription has the old address. After a refusal the instance runs
 * here again. Requests are repeated until they are answered.
 */

import { counterOfKey, wireKey } from '../../../protocol/key.ts';
import { saysCalledOff } from '../../../protocol/legacy-texts.ts';
import { type RecordOf, type Rejection, rejection } from '../../../protocol/record.ts';
import { instanceMove } from '../../../protocol/values/instance-move.ts';
import { deleteProcessWhenUnused } from '../../bpmn/lifecycle/process-definition.ts';
import { handOverNext, sendRelease } from '../../bpmn/messages/messages.ts';
import type { Processing } from '../../processing/processing.ts';
import { clusterIdOf } from '../../routing/membership.ts';
import { partitionIn } from '../../routing/pairing.ts';
import { decides } from '../../routing/routing.ts';
import { scheduleStays } from '../../runs/schedules/moving.ts';
import { releaseBusinessId } from '../../runs/stray-instances.ts';
import { type DepartureRow, FORWARDING_MS, type Move, targetOf } from '../../state/moves.ts';
import { chooseTarget, rootOfMove } from './choose-target.ts';
import { clientKeysOf, collectRows, instanceKeysOf } from './collect-rows.ts';
import { rootOf } from './follow-ups.ts';
import {
  busy,
  CANCELED,
  callerObstacle,
  deletionObstacle,
  needsOf,
  type Obstacle,
  obstacle,
  passingObstacle,
  sourceObstacle,
  TOO_LARGE,
} from './obstacles.ts';
import { offerJobs } from './offer-jobs.ts';
import { isStranded, rememberReleased, targetState } from './released.ts';
import { withJobIds } from './renumber.ts';
import { returnJobs, returnsForTarget } from './returned-jobs.ts';
import { closeFormerAddresses, reopenSubscriptions, subscribeAtTarget, subscribeUnderNewKeys } from './subscriptions.ts';

type Command = RecordOf<'INSTANCE_MOVE'>;

/** Most moves of one partition that are not settled. */
const OPEN_MOVES_MAX = 10_000;

const { rows: NO_ROWS } = instanceMove.codec.initial;

export function startMove(p: Processing, command: Command): Rejection | undefined {
  const known = moveOfRoot(p, command.key);
  if (known !== undefined) return awaitEnd(p, known);
  const move = plan(p, command);
  if (move === undefined) return notFound(p, command);
  if (move.obstacle !== 'NONE') return answer(p, 'REFUSED', move);
  if (p.state.moves.openCount >= OPEN_MOVES_MAX) return answer(p, 'REFUSED', { ...move, ...busy(`${OPEN_MOVES_MAX} moves are open`) });
  const key = p.nextKey();
  const { value } = p.emitWhole('INSTANCE_MOVE', 'STARTED', key, { ...move, moveKey: wireKey(p.config.partition, key) });
  return awaitEnd(p, { phase: 'WAITING', value });
}

export function checkMove(p: Processing, command: Command): Rejection | undefined {
  const known = moveOfRoot(p, command.key);
  if (known !== undefined) return answer(p, hasLeft(known) ? 'MOVED' : 'CHECKED', known.value);
  const planned = plan(p, command);
  if (planned === undefined) return notFound(p, command);
  const packed = planned.obstacle === 'NONE' ? pack(p, planned) : undefined;
  const move = packed ? { ...packed, ...deletionObstacle(p, packed), ...callerObstacle(p.awaited.get(command.key), p.nowMs) } : planned;
  return answer(p, move.obstacle === 'NONE' ? 'CHECKED' : 'REFUSED', move);
}

/** The target may have a sealed instance already, so to call its move off is to ask for a refusal. */
export function cancelMove(p: Processing, { key }: Command): Rejection | undefined {
  const known = moveOfRoot(p, key);
  if (known === undefined)
    return rejection('NOT_FOUND', `Expected to call off the move of instance ${wireKey(p.config.partition, key)}, but it has none`);
  awaitEnd(p, known);
  if (hasLeft(known)) return undefined;
  if (known.phase === 'WAITING') return refuse(p, known, CANCELED);
  if (targetState(p, known.value) === 'lost') return release(p, known, CANCELED);
  p.emit('INSTANCE_MOVE', 'CANCELING', keyOf(known.value), CANCELED);
  return askTarget(p, known.value, false);
}

/** Thaws an instance that a client cancels, if its move is stuck on a lost cluster. If that has a copy, it is not let back in with it. */
export function releaseStranded(p: Processing, rootKey: number): void {
  const row = moveOfRoot(p, rootKey);
  if (row?.phase === 'SEALED' && isStranded(p, row.value)) release(p, row, CANCELED);
}

/** Does what is due for a move. */
export function continueMove(p: Processing, { key, value: due }: Command): undefined {
  const row = p.state.moves.departures.get(key);
  if (row === undefined) return;
  const { phase, value } = row;
  if (phase === 'WAITING') return seal(p, row, due);
  if (phase === 'SETTLED') {
    if (p.nowMs >= row.sinceMs + FORWARDING_MS) p.emit('INSTANCE_MOVE', 'FORGOTTEN', key, {});
  } else if (targetState(p, value) !== 'removed') {
    p.emit('INSTANCE_MOVE', 'REPEATED', key, {});
    askTarget(p, value, phase === 'SEALED' && value.obstacle === 'NONE');
  } else if (phase === 'MOVED') settle(p, value, false);
  else release(p, row, obstacle('NO_TARGET', `cluster ${value.clusterId} was removed from the fleet: choose another one`));
}

/** Processes the verdict of the target. It may come twice or late. */
export function concludeMove(p: Processing, { key, value: verdict }: Command): undefined {
  const row = p.state.moves.departures.get(key);
  if (row === undefined || row.phase === 'WAITING' || row.phase === 'SETTLED') return;
  if (row.phase === 'SEALED' && verdict.obstacle !== 'NONE') return refuse(p, row, obstacleOf(p, row.value, verdict));
  if (row.phase === 'SEALED') leave(p, row, verdict);
  if (verdict.isSettled && verdict.returnedJobs.length === row.value.returnedJobs.length)
    settle(p, row.value, verdict.needs.members === row.value.needs.members);
}

/** After a change of the fleet, the target may have dropped a subscription before it had readdressed it. */
function settle(p: Processing, move: Move, isReaddressed: boolean): void {
  p.emit('INSTANCE_MOVE', 'SETTLED', keyOf(move), {});
  if (!isReaddressed) closeFormerAddresses(p, move.rows);
}

/** Returns the move with its target, or with an obstacle. Undefined: there is no such instance. */
function plan(p: Processing, { key, value }: Command): Move | undefined {
  const { clusterId, partitionId, allowsSignals, timeoutMs } = value;
  const row = rootOfMove(p, key);
  if (row === undefined || row.flowScopeKey >= 0) return undefined;
  const { bpmnProcessId, tenantId } = row;
  const asked = { processInstanceKey: key, bpmnProcessId, tenantId, clusterId, partitionId, allowsSignals, timeoutMs };
  const target =
    row.parentProcessInstanceKey < 0
      ? chooseTarget(p, row, asked)
      : obstacle('CALLED', `another instance has called it: move the root instance ${wireKey(p.config.partition, rootOf(p.state, key))}`);
  return instanceMove.codec.complete({ ...asked, ...target });
}

/** Returns the move with its rows, and perhaps with an obstacle. */
function pack(p: Processing, planned: Move): Move {
  const collected = collectRows(p.state, planned.processInstanceKey);
  if (collected === undefined) return { ...planned, ...TOO_LARGE };
  const { rows, bytes } = collected;
  const keys = [...clientKeysOf(rows), ...[...rows.subscriptions, ...rows.schedules].map(({ key }) => key)].map((key) => ({
    key,
    otherKey: -1n,
  }));
  const move = { ...planned, rows, bytes, keys, instanceKeys: instanceKeysOf(rows), needs: needsOf(p, planned.clusterId, rows) };
  return { ...move, ...sourceObstacle(p, move) };
}

function seal(p: Processing, row: DepartureRow, due: Move): undefined {
  const hasTimeLeft = p.nowMs < row.sinceMs + row.value.timeoutMs;
  const root = rootOfMove(p, row.value.processInstanceKey);
  if (root === undefined) return refuse(p, row, obstacle('ENDED', 'it has ended before it could move'));
  if (due.obstacle !== 'NONE') return refuse(p, row, obstacle(due.obstacle, due.reason));
  // The move was postponed since this command became due, so follow-up commands of the instance may be behind it in the log.
  if (due.attempt !== row.sent.retries) return hasTimeLeft ? undefined : refuse(p, row, busy('it runs without a pause'));
  // The list or the routing may have changed since the start.
  const target = chooseTarget(p, root, row.value);
  if ('obstacle' in target) return refuse(p, row, target);
  const move = pack(p, row.value);
  if (move.obstacle !== 'NONE') return refuse(p, row, obstacle(move.obstacle, move.reason));
  const passing = passingObstacle(p, move);
  // Only this partition can answer a caller that waits for the listeners of a user task.
  const mayBeAwaited = move.rows.userTasks.some(({ state }) => state === 'ASSIGNING' || state === 'UPDATING' || state === 'COMPLETING');
  if (hasTimeLeft && passing !== undefined) subscribeAtTarget(p, move.clusterId, move.rows);
  if (hasTimeLeft && (passing !== undefined || mayBeAwaited)) return void p.emit('INSTANCE_MOVE', 'POSTPONED', keyOf(move), {});
  if (passing !== undefined) return refuse(p, row, passing);
  p.emitWhole('INSTANCE_MOVE', 'SEALED', keyOf(move), move);
  askTarget(p, move, true);
}

/** Sends IMPORT to the target. Without the rows, the target repeats its earlier verdict, or refuses if it has none. */
function askTarget(p: Processing, move: Move, withRows: boolean): undefined {
  const { clusterId, partitionId, moveKey, keys } = move;
  const firstUnsettled = p.state.moves.firstOpenTo(targetOf(move)) ?? 0;
  const rows = withRows ? withJobIds(move.rows, p.config.partition) : NO_ROWS;
  const request = {
    ...(withRows ? { ...move, rows } : { moveKey, keys }),
    // Clusters are upgraded one at a time. One of an old release finds no rows, and refuses the instance.
    ...(withRows && clusterId !== clusterIdOf(p.config) && { rows: NO_ROWS, [`rowsOfLevel${levelOf(p, move)}`]: rows }),
    processInstanceKey: -1,
    firstUnsettled,
    returnedJobs: returnsForTarget(move),
  };
  p.send(partitionIn(clusterId - clusterIdOf(p.config), partitionId), 'INSTANCE_MOVE', 'IMPORT', -1, request);
}

/** The feature level that another cluster needs to read the rows. */
function levelOf(p: Processing, move: Move): 5 | 6 {
  return p.levels.above(5, { valueType: 'INSTANCE_MOVE', intent: 'IMPORT', value: move }) === undefined ? 5 : 6;
}

/** A target that cannot read the rows answers as if the move had been called off. */
function obstacleOf(p: Processing, move: Move, verdict: Move): Obstacle {
  const isUnread = move.obstacle === 'NONE' && saysCalledOff(verdict.reason) && move.clusterId !== clusterIdOf(p.config);
  if (!isUnread || levelOf(p, move) === 5) return obstacle(verdict.obstacle, verdict.reason);
  return obstacle(
    'NO_TARGET',
    `cluster ${move.clusterId} did not take it. It needs feature level 6 there: upgrade that cluster, and run 'millrace admin finalize'`,
  );
}

function refuse(p: Processing, { phase, value, sinceMs }: DepartureRow, refusal: Obstacle, subscribe = reopenSubscriptions): undefined {
  const frozenMs = phase === 'SEALED' ? p.nowMs - sinceMs : 0;
  answerAwaited(p, p.emitWhole('INSTANCE_MOVE', 'REFUSED', keyOf(value), { ...value, ...refusal, rows: NO_ROWS, keys: [], frozenMs }));
  offerJobs(p, value.rows);
  returnJobs(p, value);
  subscribe(p, value.rows);
  scheduleStays(p, { ...value, ...refusal }, phase === 'SEALED');
}

function leave(p: Processing, { value, sinceMs }: DepartureRow, { keys }: Move): void {
  const otherKey = keys.find(({ key }) => key === value.processInstanceKey)?.otherKey ?? -1n;
  const moved = { ...value, ...obstacle('NONE', ''), rows: NO_ROWS, keys, otherKey, frozenMs: p.nowMs - sinceMs };
  const event = p.emitWhole('INSTANCE_MOVE', 'MOVED', keyOf(value), moved);
  answerAwaited(p, event);
  const rejectionReason = `Expected to wait for the result, but the process instance has moved and goes on as ${otherKey}: the command has taken effect, so do not repeat it`;
  for (const key of [value.processInstanceKey, ...value.rows.userTasks.map((task) => task.key)])
    answerAwaited(p, { ...event, key, recordType: 'COMMAND_REJECTION', rejectionType: 'INVALID_STATE', rejectionReason });
  for (const row of value.rows.creations) releaseBusinessId(p, row.key, row);
  // The messages that wait for a start lock follow it.
  for (const { key, ...lock } of value.rows.locks)
    if (decides(p, lock.correlationKey)) handOverNext(p, lock);
    else sendRelease(p, key, { processInstanceKey: wireKey(p.config.partition, key), ...lock });
  for (const { key } of value.needs.definitions) deleteProcessWhenUnused(p, key);
}

/** Lets a sealed instance run here again although its target may have it. */
function release(p: Processing, row: DepartureRow, refusal: Obstacle): undefined {
  rememberReleased(p, [String(row.value.moveKey)]);
  return refuse(p, row, refusal, subscribeUnderNewKeys);
}

function moveOfRoot(p: Processing, key: number): DepartureRow | undefined {
  const row = p.state.moves.departureOf(key);
  return row?.value.processInstanceKey === key ? row : undefined;
}

function hasLeft({ phase }: Pick<DepartureRow, 'phase'>): boolean {
  return phase === 'MOVED' || phase === 'SETTLED';
}

function keyOf({ moveKey }: Move): number {
  return counterOfKey(moveKey);
}

/** Lets the caller wait for the end of a move. Only the newest caller waits; the one before it is told to ask again. */
function awaitEnd(p: Processing, row: Pick<DepartureRow, 'phase' | 'value'>): undefined {
  if (hasLeft(row)) return answer(p, 'MOVED', row.value);
  if (p.command.requestId === 0) return;
  const replaced = { ...row.value, rows: NO_ROWS, ...busy('another caller has taken its move over') };
  answerAwaited(p, p.compose('INSTANCE_MOVE', 'REFUSED', keyOf(row.value), replaced));
  p.awaited.set(keyOf(row.value), { requestId: p.command.requestId, fetchVariables: [] });
}

function answerAwaited(p: Processing, record: Command): void {
  p.answerTo(p.awaited.get(record.key)?.requestId ?? 0, record);
  p.awaited.delete(record.key);
}

function answer(p: Processing, intent: 'MOVED' | 'CHECKED' | 'REFUSED', move: Move): undefined {
  p.answer(p.compose('INSTANCE_MOVE', intent, keyOf(move), { ...move, rows: NO_ROWS }));
}

function notFound(p: Processing, { key }: Command): Rejection {
  const name = wireKey(p.config.partition, key);
  return rejection('NOT_FOUND', `Expected to move a process instance with key '${name}', but no such instance runs on its partition`);
}
