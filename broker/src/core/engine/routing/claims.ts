/**
 * Checks the claims of proxies, and decides where a message may start a process. A routing key (a business id, correlation key or request
 * id) is hashed to one cluster of the fleet, its owner. After the clusters have changed, former owners may still have rows for it. So a
 * proxy asks them first, and a command's claim says what the proxy has asked or learned (`protocol/routing-key-owner.ts`). A start lock
 * keeps messages from starting a second instance of a process while one runs with the same correlation key.
 *
 * An era is a period in which no owner changes. A partition accepts only claims of its own era. So once a former owner has denied having a
 * routing key, no late command of an earlier era can give it that key.
 */
import { type Claim, verdict } from '../../protocol/claim.ts';
import { entryOf, type FleetEntry, type FleetList } from '../../protocol/fleet-list.ts';
import { noCreates } from '../../protocol/fleet-refusals.ts';
import type { Rejection } from '../../protocol/record.ts';
import { claimedEra, formerOwnersOf, ownerOf, sharesRoutingKeys } from '../../protocol/routing-key-owner.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import { clusterIdOf, refuseCreate } from './membership.ts';
import { takesHere } from './places.ts';

type Message = Pick<Value<'MESSAGE'>, 'tenantId' | 'name' | 'correlationKey' | 'era' | 'claim'>;

/**
 * After a restore or a forced promotion, subscriptions are opened anew. Proxies learn within this time which cluster still lacks
 * some. Milliseconds.
 */
export const REOPENING_UNREPORTED_MS = 3_000;

function ownEntry(p: Processing): FleetEntry | undefined {
  const { list } = p.state.fleet;
  return list && entryOf(list, clusterIdOf(p.config));
}

export function isDraining(p: Processing): boolean {
  return ownEntry(p)?.state === 'draining';
}

/** The list of clusters, if this one shares routing keys with others. One that is new, is lost or was removed acts as if it were alone. */
export function sharedList(p: Processing): FleetList | undefined {
  const entry = ownEntry(p);
  return entry !== undefined && sharesRoutingKeys(entry) ? p.state.fleet.list : undefined;
}

/** Refuses a claim of another era. */
export function refuseEra(p: Processing, { era, claim }: Claim): Rejection | undefined {
  if (claim === 'NONE' || claim === 'IF_FREE' || claim === 'THROWN') return undefined;
  const { list } = p.state.fleet;
  const ownEra = list === undefined ? 0 : claimedEra(list);
  return era === ownEra ? undefined : verdict(era < ownEra ? 'oldEra' : 'newEra', ownEra);
}

/** Returns why a message whose id this partition does not have must not be published here. */
export function refuseMessage(p: Processing, message: Message & { readonly timeToLive?: number }): Rejection | undefined {
  const { claim, correlationKey } = message;
  if (claim === 'NONE' || claim === 'THROWN') return undefined;
  const refused = refuseEra(p, message);
  if (refused !== undefined) return refused;
  if (claim === 'IF_HELD') return verdict(hasStartLock(p, message) ? 'locked' : 'notHeld');
  if (claim === 'IF_FREE' && correlationKey !== '' && processesStartedBy(p, message).length > 0) return verdict('needsOwner');
  // A cluster that lacks deployments does not know what the message starts.
  return refuseCreate(p) ?? refuseOtherPlace(p, correlationKey) ?? refuseWhileReopening(p, message.timeToLive ?? 0);
}

/** Whether an instance of a process that the message starts has its correlation key in this partition. */
export function hasStartLock(p: Processing, message: Message): boolean {
  return processesStartedBy(p, message).some((id) => p.state.messageStarts.isLocked(message.tenantId, id, message.correlationKey));
}

/** Refuses a message for whose key this cluster lacks the subscriptions. Even old proxies know this reason, and try the next cluster. */
export function refuseOtherPlace(p: Processing, correlationKey: string): Rejection | undefined {
  if (takesHere(p, correlationKey)) return undefined;
  return noCreates(clusterIdOf(p.config), 'does not have the subscriptions of the other clusters for this correlation key');
}

function refuseWhileReopening(p: Processing, timeToLive: number): Rejection | undefined {
  if (timeToLive > REOPENING_UNREPORTED_MS) return undefined;
  const other = p.state.linkedClusters.all.find(
    ({ isRolledBack, phase, pairedAtMs }) => isRolledBack && (phase === 'LEAVING' || p.nowMs - pairedAtMs < REOPENING_UNREPORTED_MS),
  );
  return other && noCreates(clusterIdOf(p.config), `may lack message subscriptions of cluster ${other.clusterId}`);
}

/** The ids of the processes with a start event for a message. */
export function processesStartedBy(p: Processing, { tenantId, name }: Pick<Message, 'tenantId' | 'name'>): readonly string[] {
  const { messageStarts } = p.state;
  return messageStarts.ofName(tenantId, name).flatMap((key) => messageStarts.get(key)?.value.bpmnProcessId ?? []);
}

/** Whether another cluster may have a start lock for a message, because nobody has ruled that out. */
export function mayBeLockedElsewhere(p: Processing, { claim, correlationKey }: Message): boolean {
  const list = claim === 'THROWN' || claim === 'AS_OWNER_LOCKED' ? sharedList(p) : undefined;
  if (list === undefined || correlationKey === '') return false;
  return ownerOf(list, correlationKey) !== clusterIdOf(p.config) || formerOwnersOf(list, correlationKey).length > 0;
}

/** Whether a message that is published now may start instances in this cluster. */
export function startsHere(p: Processing, message: Message): boolean {
  return !isDraining(p) && !mayBeLockedElsewhere(p, message);
}

/** Whether this cluster is the present owner of a routing key, or is alone. */
export function ownsRoutingKey(p: Processing, routingKey: string): boolean {
  const list = sharedList(p);
  return list === undefined || ownerOf(list, routingKey) === clusterIdOf(p.config);
}

/** Whether a restore or a forced promotion may have brought back a second start lock, which a buffered message was not checked against. */
export function mayBeLockedTwice(p: Processing, message: Value<'MESSAGE'>): boolean {
  const list = sharedList(p);
  if (list === undefined) return false;
  return formerOwnersOf(list, message.correlationKey).some((id) => {
    const other = p.state.linkedClusters.get(id);
    if (other?.isRolledBack !== true) return false;
    return other.phase === 'LEAVING' || message.deadline - message.timeToLive < other.pairedAtMs || mayBeLockedElsewhere(p, message);
  });
}
