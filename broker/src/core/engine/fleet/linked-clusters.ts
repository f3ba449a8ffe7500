/**
 * Brings a partition's message subscriptions in line with the list of the fleet's clusters. A cluster that joins gets copies of the
 * subscriptions that it lacks (phase COPYING, then LINKED), and the rows of one that has left are deleted (LEAVING). Both scan tables in
 * slices, one per command.
 *
 * A pairing is an unbroken period in which two clusters are both members of the fleet. The rivals of a cluster are the other clusters that
 * compete with it for correlation keys; with fewer rivals, it needs the subscriptions of more keys.
 */

import { CLUSTERS_MAX, entryOf } from '../../protocol/fleet-list.ts';
import { clusterOfKey } from '../../protocol/key.ts';
import { PRESENT_WEIGHTS } from '../../protocol/message-places.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import { isLate, uncopiedRivals } from '../routing/copy-progress.ts';
import { keepsDeliveries, receiverOf, sendKeptSignals, unpairDelivery } from '../routing/fleet-deliveries.ts';
import { clusterIdOf } from '../routing/membership.ts';
import { mayPairAgain, pairingWith } from '../routing/pairing.ts';
import { openMissingCopy } from '../routing/subscription-copies.ts';
import { PIECES } from '../state/counter-pieces.ts';
import { UNANSWERED_COPYING_MAX } from '../state/linked-clusters.ts';
import { repeatReturns } from './move/returned-jobs.ts';
import { dropSubscription, holdsOffer, outlivesPromotion, releaseSubscription } from './unresolved-offers.ts';

type LinkedCluster = Value<'LINKED_CLUSTER'>;
type Place = Pick<LinkedCluster, 'piece' | 'afterKey'>;

interface SlicedRows {
  readonly table: { countersOf(piece: number): readonly number[] };
  readonly paged?: { requireFrom(keys: readonly number[], index: number): void };
}

/** Most rows that one command looks at, and most records after which it stops. */
const SEEN_ROWS_MAX = 5_000;
const RECORDS_MAX = 1_000;
/** The index of the deliveries among the stages of `deleteSlice`. */
const DELIVERIES_STAGE = 2;
const BEGINNING = { piece: 0, afterKey: -1 } as const;

/** Must be called when the partition has a new list. `left`: a pairing whose last row has just been deleted. */
export function followFleet(p: Processing, left?: LinkedCluster): void {
  for (let clusterId = 0; clusterId < CLUSTERS_MAX; clusterId++) {
    const pairing = pairingWith(p, clusterId);
    const known = p.state.linkedClusters.get(clusterId);
    const timelines = timelinesWith(p, clusterId);
    if (known === undefined && pairing > 0) pair(p, { clusterId, pairing, timelines }, left?.clusterId === clusterId && left.isRolledBack);
    else if (known === undefined && keepsDeliveries(p, clusterId) && !mayPairAgain(p, clusterId))
      p.emit('LINKED_CLUSTER', 'CHANGED', -1, { clusterId, phase: 'LEAVING', table: DELIVERIES_STAGE });
    if (known === undefined || known.phase === 'LEAVING') continue;
    const hasNewTimeline = pairing > 0 && timelines !== known.timelines;
    if (known.pairing !== pairing)
      p.emit('LINKED_CLUSTER', 'CHANGED', -1, { clusterId, pairing: known.pairing, phase: 'LEAVING', isRolledBack: hasNewTimeline });
    else {
      const keys = followKeys(p, known);
      if (hasNewTimeline || keys !== undefined) p.emit('LINKED_CLUSTER', 'CHANGED', -1, { ...known, timelines, ...keys });
    }
  }
}

/**
 * Returns what changes when a cluster serves other correlation keys. Copies that it no longer needs end when their elements stop waiting.
 */
function followKeys(p: Processing, known: LinkedCluster): Partial<LinkedCluster> | undefined {
  const next = placingOf(p, known.clusterId);
  const isReweighed = next.weighing !== known.weighing;
  const hasFurtherKeys = isReweighed || next.placing !== known.placing;
  if (next.rivals === known.rivals && !hasFurtherKeys) return undefined;
  if (known.rivals === 0 || !hasFurtherKeys) return next;
  const formerRivals = uncopiedRivals(p.state, known) | (known.rivals & ~next.rivals) | (isReweighed ? PRESENT_WEIGHTS : 0);
  const isWidening = known.phase === 'LINKED' || known.isWidening;
  return { ...next, ...BEGINNING, phase: 'COPYING', fromKey: -1, skippedKey: -1, formerRivals, isWidening };
}

/**
 * What decides which correlation keys a cluster serves. `placing` includes the epoch, because a failover of the list's home can repeat a
 * version.
 */
function placingOf(p: Processing, clusterId: number): Pick<LinkedCluster, 'rivals' | 'placing' | 'weighing'> {
  const { list } = p.state.fleet;
  const entry = list?.hasPlaces === true ? entryOf(list, clusterId) : undefined;
  const weighing = list?.nextWeights.join() ?? '';
  if (list === undefined || entry === undefined || entry.rivals === 0) return { rivals: 0, placing: '', weighing };
  return { rivals: entry.rivals, placing: `${list.epoch} ${list.forcedBy} ${entry.placedAt}`, weighing };
}

function pair(p: Processing, cluster: Pick<LinkedCluster, 'clusterId' | 'pairing' | 'timelines'>, isRolledBack: boolean): void {
  p.emit('LINKED_CLUSTER', 'CHANGED', -1, {
    ...cluster,
    pairedAtMs: p.nowMs,
    isRolledBack,
    ...placingOf(p, cluster.clusterId),
    phase: 'COPYING',
  });
  sendKeptSignals(p, cluster.clusterId);
  repeatReturns(p, cluster.clusterId);
}

function timelinesWith(p: Processing, clusterId: number): number {
  const both = p.state.fleet.list?.clusters.filter(({ id }) => id === clusterId || id === clusterIdOf(p.config)) ?? [];
  return both.reduce((sum, { timeline }) => sum + timeline, 0);
}

/** Works on the next slice. */
export function continueWith(p: Processing, cluster: LinkedCluster): void {
  if (cluster.phase === 'COPYING') copySlice(p, cluster);
  if (cluster.phase === 'LEAVING') deleteSlice(p, cluster);
}

function copySlice(p: Processing, cluster: LinkedCluster): void {
  const { processMessageSubscriptions: subscriptions } = p.state;
  const place = visitSlice(p, subscriptions, cluster, (key) => {
    if (key >= cluster.fromKey) openMissingCopy(p, key, cluster);
    return subscriptions.unanswered(cluster.clusterId) < UNANSWERED_COPYING_MAX;
  });
  const lateKey = isLate(cluster, p.nowMs) ? p.state.partition.lastKey : cluster.lateKey;
  const { skippedKey } = cluster;
  const widenedKey = cluster.formerRivals === 0 ? -1 : p.state.partition.lastKey;
  const end =
    skippedKey < 0 ? ({ phase: 'LINKED', isWidening: false, widenedKey } as const) : { ...BEGINNING, fromKey: skippedKey, skippedKey: -1 };
  p.emit('LINKED_CLUSTER', 'CHANGED', -1, { ...cluster, lateKey, ...(place ?? end) });
}

function deleteSlice(p: Processing, cluster: LinkedCluster): void {
  const { processMessageSubscriptions, messageSubscriptions, fleetDeliveries } = p.state;
  const stages = [
    [processMessageSubscriptions, deleteCopy],
    [messageSubscriptions, deleteSubscription],
    [fleetDeliveries, deleteDelivery],
  ] as const;
  const stage = stages[cluster.table];
  if (stage === undefined) {
    p.emitWhole('LINKED_CLUSTER', 'FORGOTTEN', -1, { ...cluster, keepsReceived: mayPairAgain(p, cluster.clusterId) });
    followFleet(p, cluster);
    return;
  }
  const [rows, remove] = stage;
  const place = visitSlice(p, rows, cluster, (key) => {
    remove(p, key, cluster);
    return true;
  });
  p.emit('LINKED_CLUSTER', 'CHANGED', -1, { ...cluster, ...(place ?? { ...BEGINNING, table: cluster.table + 1 }) });
}

function deleteCopy(p: Processing, key: number, { clusterId }: LinkedCluster): void {
  const value = p.state.processMessageSubscriptions.get(key)?.value;
  if (value?.clusterId === clusterId) p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETED', key, value);
}

/** After a restore of either cluster, an offered message that is still buffered is freed at once, because its instance may be gone. */
function deleteSubscription(p: Processing, key: number, { clusterId, pairing, isRolledBack }: LinkedCluster): void {
  const row = p.state.messageSubscriptions.get(key);
  if (row?.value.pairing !== pairing || clusterOfKey(row.value.subscriptionKey) !== clusterId) return;
  if (isRolledBack && (outlivesPromotion(p, row) || !holdsOffer(p, row))) releaseSubscription(p, key, row);
  else if (!holdsOffer(p, row)) dropSubscription(p, key, row);
}

function deleteDelivery(p: Processing, key: number, { clusterId, pairing }: LinkedCluster): void {
  const value = p.state.fleetDeliveries.table.get(key)?.value;
  if (value?.pairing === pairing && receiverOf(p, value) === clusterId) unpairDelivery(p, key, value);
}

/** Visits the keys behind a scan position while `visit` returns true. Returns the position reached; undefined at the end of the table. */
function visitSlice(p: Processing, { table, paged }: SlicedRows, from: Place, visit: (key: number) => boolean): Place | undefined {
  let seen = 0;
  for (let { piece, afterKey } = from; piece < PIECES; piece++, afterKey = -1) {
    const keys = table.countersOf(piece);
    for (const [index, key] of keys.entries()) {
      if (key <= afterKey) continue;
      paged?.requireFrom(keys, index);
      if (!visit(key) || ++seen === SEEN_ROWS_MAX || p.records.length >= RECORDS_MAX || !p.hasRoom) return { piece, afterKey: key };
    }
  }
  return undefined;
}
