/**
 * Transfers rows between partitions after their number has changed. Each partition sends the remembered requests, messages, id
 * reservations, subscriptions and start locks of all keys that are now hashed to another partition. Running instances stay, and send only a
 * reservation of their business id (`runs/stray-instances.ts`). A `Place` is a position in the scan of these tables.
 *
 * 1. The partition offers no further messages for these keys to subscriptions, and waits until all earlier offers are answered. Then
 *    nothing changes the rows any more, except that messages expire. Offers that wait for a lost cluster to return move along.
 * 2. It sends the rows in slices. The next slice follows when all receivers have acknowledged the last one. So a slice is only a range of
 *    the state, and need not be stored separately.
 * 3. At the end it tells all partitions that they have everything. From then on they decide about the keys.
 */

import { partitionOfKey, wireKey } from '../../protocol/key.ts';
import { messageHash, partitionOfHash } from '../../protocol/partition-of-message.ts';
import { type Value, valueTypes } from '../../protocol/value-types.ts';
import { expireMessage, offerBuffered } from '../bpmn/messages/messages.ts';
import type { Processing } from '../processing/processing.ts';
import { repeatIgnored } from '../routing/fleet-deliveries.ts';
import { isPairingOver } from '../routing/pairing.ts';
import { askedBefore, completeRouting } from '../routing/routing.ts';
import { writeReservation } from '../runs/reservations.ts';
import { isOfOwnInstance, reservationOfInstance, STRAY_RESERVATIONS_LEVEL } from '../runs/stray-instances.ts';
import { PIECES } from '../state/counter-pieces.ts';
import type { MessageSubscriptionRow } from '../state/message-subscriptions.ts';
import { type Place, STAGES } from '../state/message-transfers.ts';
import { holdsOffer, isHeld } from './unresolved-offers.ts';

/** Most rows of a slice, and the size of its variables after which no further row is added. */
const SLICE_ROWS_MAX = 1_000;
const SLICE_LENGTH_MAX = 1024 * 1024;
/** Most rows that one command looks at. */
const SEEN_ROWS_MAX = 5_000;
/** Characters of variables in these rows, which are in memory together. */
const SEEN_LENGTH_MAX = 8 * SLICE_LENGTH_MAX;
/** Time until an offer is repeated that holds the transfer up, in milliseconds, and how many are at once. */
const OFFER_RETRY_MS = 1_000;
const OFFERS_REPEATED_MAX = 100;

type Slice = Value<'MESSAGE_TRANSFER'>;
type Content = Pick<Slice, 'messages' | 'subscriptions' | 'locks' | 'requests' | 'holds'>;

/** Begins to send what belongs to other partitions now. Those that were added have nothing. */
export function beginTransfer(p: Processing): void {
  const { partitionId } = p.config;
  const { partitionCount, previousCount } = p.routing;
  const first = p.state.lastingRequests.table.size > 0 ? 'requests' : 'messages';
  const until = stage(p.state.partition.level >= STRAY_RESERVATIONS_LEVEL ? 'instances' : first);
  if (partitionId <= previousCount) p.emit('MESSAGE_TRANSFER', 'SENDING', -1, { partitionId, partitionCount, until });
}

/** Sends the next slice, or the last one again if it was not acknowledged. */
export function continueTransfer(p: Processing): void {
  const value = p.state.messageTransfers.sent?.value;
  if (value === undefined) return;
  const isWaiting = value.partitions.length > 0 || (value.number === 0 && awaitsAnswers(p));
  if (!isWaiting) return sendNext(p, value);
  p.emit('MESSAGE_TRANSFER', 'SENDING', -1, value);
  sendSlice(p, value);
}

/** Notes that a partition has acknowledged the current slice. After all have, its rows leave the state. */
export function sliceTaken(p: Processing, slice: Slice, partitionId: number): void {
  const partitions = slice.partitions.filter((id) => id !== partitionId);
  p.emit('MESSAGE_TRANSFER', 'ACKNOWLEDGED', -1, { ...slice, partitions });
  if (slice.from.table >= STAGES.others) repeatIgnored(p, partitionId);
  if (partitions.length > 0) return;
  for (const place of [...leavingBetween(p, slice.from, slice.until)]) remove(p, place);
  if (slice.until.table === STAGES.end) completeRouting(p);
  else sendNext(p, slice);
}

/** Adds the rows of a slice to the state, unless they came before. */
export function takeSlice(p: Processing, { partitionId, partitionCount, number, lastKey, isLast, ...content }: Slice): void {
  const known = p.state.messageTransfers.takenFrom(partitionId);
  if (number <= (known?.number ?? 0)) return;
  const keyOffset = known?.keyOffset ?? p.state.partition.lastKey;
  // Arriving rows get their old key plus an offset. The key of this record reserves that whole range.
  const highest = known === undefined ? keyOffset + lastKey : -1;
  p.emit('MESSAGE_TRANSFER', 'TAKEN', highest, { partitionId, partitionCount, number, lastKey, isLast });
  for (const { key, value } of content.requests) p.emit('LASTING_REQUEST', 'REMEMBERED', keyOffset + key, { answer: value });
  for (const { key, value } of content.messages) p.emitWhole('MESSAGE', 'PUBLISHED', keyOffset + key, value);
  for (const { key, value } of content.holds) if (!isOfOwnInstance(p, value)) writeReservation(p, 'HELD', keyOffset + key, value);
  for (const { key, value, hasHeldOffer } of content.subscriptions) {
    if (!hasHeldOffer && isPairingOver(p, value.subscriptionKey, value.pairing)) continue;
    p.emitWhole('MESSAGE_SUBSCRIPTION', 'CREATED', keyOffset + key, { ...value, variables: '{}' });
    if (hasHeldOffer)
      p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATING', keyOffset + key, { ...value, messageKey: keyOffset + value.messageKey });
    else offerBuffered(p, keyOffset + key);
  }
  for (const { key, value } of content.locks) {
    // The state has the locks of its own instances anyway.
    if (partitionOfKey(value.processInstanceKey) !== p.config.partition) p.emitWhole('MESSAGE_START_LOCK', 'TAKEN', keyOffset + key, value);
  }
  if (isLast) completeRouting(p);
}

function movesWithOffer(p: Processing, row: MessageSubscriptionRow): boolean {
  return isHeld(p, row) && holdsOffer(p, row);
}

/** Whether offers of messages are not answered yet whose correlation keys have left. Old ones are repeated. */
function awaitsAnswers(p: Processing): boolean {
  const { messageSubscriptions } = p.state;
  const offered = messageSubscriptions.offers
    .keys()
    .flatMap((key) => {
      const row = messageSubscriptions.get(key);
      return row === undefined || !hasLeft(p, messageHash(row.value.correlationKey)) || movesWithOffer(p, row) ? [] : [{ key, row }];
    })
    .sort((one, other) => one.key - other.key);
  for (const { key, row } of offered.slice(0, OFFERS_REPEATED_MAX))
    if ((row.offer?.sentAtMs ?? 0) + OFFER_RETRY_MS <= p.nowMs) p.follow('MESSAGE_SUBSCRIPTION', 'RETRY', key, row.value);
  return offered.length > 0;
}

function sendNext(p: Processing, { number, until: from }: Slice): void {
  const { partitionId } = p.config;
  const { until, partitions } = nextSlice(p, from);
  const { partitionCount } = p.routing;
  const slice = { partitionId, partitionCount, number: number + 1, from, until, partitions };
  const { value } = p.emit('MESSAGE_TRANSFER', 'SENDING', -1, slice);
  sendSlice(p, value);
  if (partitions.length === 0 && until.table === STAGES.end) completeRouting(p);
}

/** Where the next slice ends, and which partitions get it. */
function nextSlice(p: Processing, from: Place): Pick<Slice, 'until' | 'partitions'> {
  const { partitionId } = p.config;
  const others = Array.from({ length: p.routing.partitionCount }, (_, index) => index + 1).filter((id) => id !== partitionId);
  // The deployment partition is told last: it knows from this that all others have been told.
  if (from.table === STAGES.others) return { until: stage('deployment'), partitions: others.filter((id) => id !== 1) };
  if (from.table === STAGES.deployment) return { until: stage('end'), partitions: others.filter((id) => id === 1) };
  const partitions = new Set<number>();
  let [seen, seenLength, rows, length] = [0, 0, 0, 0];
  for (const place of placesBehind(p, from)) {
    const hash = hashAt(p, place);
    if (hasLeft(p, hash)) {
      partitions.add(partitionOfHash(hash, p.routing.partitionCount));
      length += lengthAt(p, place);
      rows++;
    }
    seenLength += lengthAt(p, place);
    if (++seen === SEEN_ROWS_MAX || seenLength >= SEEN_LENGTH_MAX || rows === SLICE_ROWS_MAX || length >= SLICE_LENGTH_MAX)
      return { until: place, partitions: [...partitions] };
  }
  return { until: stage('others'), partitions: [...partitions] };
}

function stage(name: keyof typeof STAGES): Place {
  return { table: STAGES[name], piece: 0, key: -1 };
}

function sendSlice(p: Processing, { partitionId, partitionCount, number, from, until, partitions }: Slice): void {
  const contents = new Map<number, Writable<Content>>(
    partitions.map((id) => [id, { messages: [], subscriptions: [], locks: [], requests: [], holds: [] }]),
  );
  if (partitions.length > 0)
    for (const place of leavingBetween(p, from, until)) {
      const id = partitionOfHash(hashAt(p, place), p.routing.partitionCount);
      const content = contents.get(id);
      if (content !== undefined) add(p, place, id, content);
    }
  const { lastKey } = p.state.partition;
  const isLast = from.table >= STAGES.others;
  for (const [id, content] of contents)
    p.send(id, 'MESSAGE_TRANSFER', 'TAKE', -1, { partitionId, partitionCount, number, lastKey, isLast, ...content });
}

type Writable<T> = { [K in keyof T]: T[K] extends readonly (infer E)[] ? E[] : T[K] };

/** Adds the row at a place to what a partition gets. */
function add(
  p: Processing,
  { table, key }: Place,
  to: number,
  { messages, subscriptions, locks, requests, holds }: Writable<Content>,
): void {
  const answer = table === STAGES.requests ? p.state.lastingRequests.table.get(key) : undefined;
  if (answer !== undefined) requests.push({ key, value: answer });
  const reservation =
    table === STAGES.instances
      ? reservationOfInstance(p, key)
      : table === STAGES.messages
        ? p.state.runIds.table.get(key)?.value
        : undefined;
  if (reservation !== undefined) holds.push({ key, value: reservation });
  const message = table === STAGES.messages ? p.state.messages.get(key) : undefined;
  const row = table === STAGES.subscriptions ? p.state.messageSubscriptions.get(key) : undefined;
  if (message !== undefined)
    // Messages of earlier versions lack members.
    messages.push({ key, value: valueTypes.MESSAGE.codec.complete({ ...message.value, processIds: message.processIds, requestId: '' }) });
  if (row !== undefined) {
    const hasHeldOffer = movesWithOffer(p, row);
    // For a cluster that has left the fleet, old acknowledgements say nothing about the time after its return, so they are not sent.
    const rest = hasHeldOffer
      ? { firstUnacknowledged: -1 }
      : { variables: '{}', firstUnacknowledged: Math.max(0, row.value.firstUnacknowledged) };
    subscriptions.push({ key, value: { ...row.value, askedPartitionId: askedBefore(p, row.value, to), ...rest }, hasHeldOffer });
  }
  if (table === STAGES.locks) locks.push({ key, value: lockAt(p, key) });
}

function lockAt(p: Processing, key: number): Value<'MESSAGE_START_LOCK'> {
  const row = p.state.messageStarts.locks.get(key);
  if (row === undefined) throw new Error(`Expected a lock of instance ${key}, but there is none`);
  const { tenantId, bpmnProcessId, correlationKey, processInstanceKey = wireKey(p.config.partition, key) } = row;
  return { processInstanceKey, tenantId, bpmnProcessId, correlationKey };
}

/** Removes a row that another partition has taken. The start lock of an instance that runs here stays here, too. */
function remove(p: Processing, { table, key }: Place): void {
  const subscription = table === STAGES.subscriptions ? p.state.messageSubscriptions.get(key) : undefined;
  if (table === STAGES.requests) p.emit('LASTING_REQUEST', 'FORGOTTEN', -1, { keys: [key] });
  if (table === STAGES.messages) expireMessage(p, key);
  // The subscription has only moved, so -1 keeps it from being remembered as closed.
  if (subscription !== undefined) p.emit('MESSAGE_SUBSCRIPTION', 'DELETED', key, { ...subscription.value, firstUnacknowledged: -1 });
  if (table === STAGES.locks && p.state.messageStarts.locks.get(key)?.processInstanceKey !== undefined)
    p.emit('MESSAGE_START_LOCK', 'LEFT', key, lockAt(p, key));
}

/** Whether the correlation key with a hash belonged to this partition before the last change of the routing, and does not now. */
function hasLeft(p: Processing, hash: number): boolean {
  const { partitionId } = p.config;
  return partitionOfHash(hash, p.routing.partitionCount) !== partitionId && partitionOfHash(hash, p.routing.previousCount) === partitionId;
}

function* leavingBetween(p: Processing, from: Place, until: Place): Generator<Place> {
  for (const place of placesBehind(p, from)) {
    if (isBehind(place, until)) return;
    if (hasLeft(p, hashAt(p, place))) yield place;
  }
}

function isBehind(one: Place, other: Place): boolean {
  return (one.table - other.table || one.piece - other.piece || one.key - other.key) > 0;
}

/** All rows behind a place, in an order that depends on the state alone. */
function* placesBehind(p: Processing, from: Place): Generator<Place> {
  const { buffered, messageSubscriptions, messageStarts, lastingRequests, creations } = p.state;
  const tables = [creations.table, lastingRequests.table, buffered.table, messageSubscriptions.table, messageStarts.locks];
  for (let { table, piece, key: after } = from; table < STAGES.others; table++, piece = 0) {
    for (; piece < PIECES; piece++, after = -1) {
      const keys = tables[table - STAGES.instances]?.countersOf(piece).filter((key) => key > after) ?? [];
      for (const [index, key] of keys.entries()) {
        if (table === STAGES.instances) creations.paged.requireFrom(keys, index);
        if (table === STAGES.requests) lastingRequests.paged.requireFrom(keys, index);
        if (table === STAGES.messages) buffered.requireFrom(keys, index);
        if (table === STAGES.subscriptions) messageSubscriptions.paged.requireFrom(keys, index);
        yield { table, piece, key };
      }
    }
  }
}

function hashAt(p: Processing, place: Place): number {
  if (place.table === STAGES.requests) return p.state.lastingRequests.table.get(place.key)?.partitionHash ?? 0;
  return messageHash(correlationKeyAt(p, place));
}

function correlationKeyAt(p: Processing, { table, key }: Place): string {
  const { messages, runIds, messageSubscriptions, messageStarts } = p.state;
  if (table === STAGES.instances) return p.state.creations.get(key)?.value.businessId ?? '';
  if (table === STAGES.messages) return messages.get(key)?.value.correlationKey ?? runIds.get(key)?.businessId ?? '';
  if (table === STAGES.subscriptions) return messageSubscriptions.get(key)?.value.correlationKey ?? '';
  return messageStarts.locks.get(key)?.correlationKey ?? '';
}

function lengthAt(p: Processing, { table, key }: Place): number {
  const row = table === STAGES.subscriptions ? p.state.messageSubscriptions.get(key) : undefined;
  if (row?.state === 'CORRELATING') return row.value.variables.length;
  return table === STAGES.messages ? (p.state.messages.get(key)?.value.variables.length ?? 0) : 0;
}
