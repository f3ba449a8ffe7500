/**
 * Processors of LINKED_CLUSTER and FLEET_DELIVERY, the traffic between the clusters of a fleet. A delivery carries a signal, a message or
 * the start of an instance, and is repeated until it is acknowledged, so it may come twice or late. ASK, INVITE and DECLINE first find out
 * whether a receiver is there and willing.
 *
 * A routing key (a business id, correlation key or request id) is hashed to one cluster of the fleet, its owner. A message visits the key's
 * former owners first, which may still have its id or a start lock for it. A start lock keeps messages from starting a second instance of a
 * process while one runs with the same correlation key.
 */

import { counterOfKey } from '../../protocol/key.ts';
import { reservationOfDelivery } from '../../protocol/legacy-reservations.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { ownerOf } from '../../protocol/routing-key-owner.ts';
import { type Value, valueTypes } from '../../protocol/value-types.ts';
import { startElsewhere, startInCluster, takesStart } from '../bpmn/messages/event-starts.ts';
import { expireMessage, handOverNext } from '../bpmn/messages/messages.ts';
import { continueWith } from '../fleet/linked-clusters.ts';
import { type Processing, type Processors, partitionIdOf } from '../processing/processing.ts';
import { sentTimes } from '../routing/early-messages.ts';
import {
  dispatchMessage,
  endQuery,
  nextClusterOf,
  queueDelivery,
  repeatDelivery,
  sendNextDelivery,
  stopAsking,
} from '../routing/fleet-deliveries.ts';
import { clusterIdOf } from '../routing/membership.ts';
import { isOfPairing } from '../routing/pairing.ts';
import { takesHere } from '../routing/places.ts';
import { decides, partitionOf } from '../routing/routing.ts';
import { changeReservation, receiveReservation } from '../runs/reservations.ts';
import { bufferMoved, moveBuffer } from './buffer-move.ts';
import { bufferMessage } from './message.ts';

type Delivery = Value<'FLEET_DELIVERY'>;

export const linkedClusterCommands: Processors<'LINKED_CLUSTER'> = {
  CONTINUE(p, { value }) {
    const cluster = p.state.linkedClusters.get(value.clusterId);
    if (cluster !== undefined) continueWith(p, cluster);
    return undefined;
  },
};

export const fleetDeliveryCommands: Processors<'FLEET_DELIVERY'> = {
  RECEIVE: receive,
  MOVE_BUFFER: moveBuffer,
  ASK(p, { value }) {
    const { sourceKey, pairing, kind } = value;
    const answer = kind !== 'START' || takesStart(p, value) ? 'INVITE' : 'DECLINE';
    if (isOfPairing(p, sourceKey, pairing))
      p.send(partitionIdOf(p.config, sourceKey), 'FLEET_DELIVERY', answer, counterOfKey(sourceKey), {});
    return undefined;
  },
  START_ELSEWHERE(p, { value }) {
    startElsewhere(p, value);
    return undefined;
  },
  DECLINE(p, { key }) {
    const delivery = p.state.fleetDeliveries.table.get(key)?.value;
    if (delivery?.isAsking === true) stopAsking(p, key, delivery);
    return undefined;
  },
  INVITE(p, { key }) {
    const delivery = p.state.fleetDeliveries.table.get(key)?.value;
    if (delivery?.isAsking === true) endQuery(p, key, delivery);
    return undefined;
  },
  ACKNOWLEDGE(p, { key }) {
    const delivery = p.state.fleetDeliveries.table.get(key)?.value;
    if (delivery === undefined) return notPending(key);
    const { partitionId, messageKey } = delivery;
    if (messageKey >= 0) expireMessage(p, messageKey);
    p.emit('FLEET_DELIVERY', 'ACKNOWLEDGED', key, { partitionId });
    sendNextDelivery(p, partitionId);
    return undefined;
  },
  RETRY(p, { key }) {
    const row = p.state.fleetDeliveries.table.get(key);
    if (row?.sent === undefined) return notPending(key);
    repeatDelivery(p, key, row.value, row.sent);
    return undefined;
  },
  HAND_OVER(p, { value: { tenantId, onlyProcessId, correlationKey } }) {
    handOverNext(p, { tenantId, bpmnProcessId: onlyProcessId, correlationKey });
    return undefined;
  },
};

function notPending(key: number): Rejection {
  return rejection('NOT_FOUND', `Expected delivery ${key} to be under way, but it has been acknowledged`);
}

function receive(p: Processing, { value }: RecordOf<'FLEET_DELIVERY'>): Rejection | undefined {
  const { sourceKey, firstUnacknowledged, name, variables, tenantId, startsNothing } = value;
  if (!isOfPairing(p, sourceKey, value.pairing)) return undefined;
  const isNew = !p.state.fleetDeliveries.received.has(sourceKey);
  if (isNew && isEarly(p, value)) return undefined;
  p.send(partitionIdOf(p.config, sourceKey), 'FLEET_DELIVERY', 'ACKNOWLEDGE', counterOfKey(sourceKey), {});
  if (!isNew) return undefined;
  p.emit('FLEET_DELIVERY', 'RECEIVED', -1, { sourceKey, firstUnacknowledged });
  if (value.kind === 'SIGNAL')
    p.follow('SIGNAL', 'BROADCAST', -1, { signalName: name, variables, tenantId, isRelayed: true, startsNothing });
  else if (value.kind === 'START') startInCluster(p, value);
  else if (decides(p, value.correlationKey)) arrive(p, value);
  else queueDelivery(p, partitionOf(p, value.correlationKey), { ...value, routedCount: p.routing.partitionCount });
  return undefined;
}

/**
 * Whether the sender has a newer list of clusters, definitions or routing than this partition. It then gets no answer, and repeats later.
 */
function isEarly(p: Processing, { kind, era, routedCount, revision, correlationKey }: Delivery): boolean {
  const fleet = p.state.fleet.value;
  if (era > (fleet?.list.era ?? 0) || revision > (fleet?.revision ?? 0) || routedCount > p.routing.partitionCount) return true;
  if (kind !== 'MESSAGE') return false;
  // A cluster that has just become the owner takes messages only after it has the subscriptions for the key.
  if (fleet !== undefined && !takesHere(p, correlationKey) && ownerOf(fleet.list, correlationKey) === clusterIdOf(p.config)) return true;
  return partitionOf(p, correlationKey) === p.config.partitionId && !decides(p, correlationKey);
}

/**
 * Takes a message or a job's id reservation, or sends it on. It stays where its start lock is, is dropped where its id is known, and
 * otherwise travels on to the owner. A message that `isFree` may stay in any cluster that has the subscriptions for its key.
 */
function arrive(p: Processing, delivery: Delivery): void {
  const { name, correlationKey, messageId, timeToLive, variables, tenantId, onlyProcessId, processIds, isMoved } = delivery;
  // A message for one process (`onlyProcessId`) has checked the former owners for start locks on its way; any other only for its id.
  const claim = onlyProcessId === '' || delivery.isFree ? 'THROWN' : 'AS_OWNER';
  const draft = { name, correlationKey, messageId, variables, tenantId, onlyProcessId, processIds, claim } as const;
  const message = valueTypes.MESSAGE.codec.complete({ ...draft, ...sentTimes(p, timeToLive) });
  if (delivery.isFree)
    return takesHere(p, correlationKey) ? void bufferMessage(p, message) : dispatchMessage(p, { ...delivery, asked: [] });
  const reservation = reservationOfDelivery(delivery);
  if (!isMoved && (reservation === undefined ? p.state.messages.hasId(message) : changeReservation(p, reservation))) return;
  const ownId = clusterIdOf(p.config);
  const era = p.state.fleet.list?.era ?? 0;
  const asked = { ...delivery, era, asked: [...(era === delivery.era ? delivery.asked : []), ownId] };
  if (!p.state.messageStarts.isLocked(tenantId, onlyProcessId, correlationKey) && nextClusterOf(p, asked) !== ownId)
    dispatchMessage(p, asked);
  else if (reservation !== undefined) receiveReservation(p, { ...reservation, hasArrived: true }, isMoved);
  else if (isMoved) bufferMoved(p, message);
  else bufferMessage(p, message);
}
