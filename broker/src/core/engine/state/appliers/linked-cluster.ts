/**
 * Appliers for the dealings of a partition with the other clusters of its fleet, a group of clusters that share their deployments.
 * LINKED_CLUSTER is what the partition knows of one such cluster.
 */
import { countAttempt } from '../resending.ts';
import type { Appliers } from './applier.ts';

export const linkedClusterEvents: Appliers<'LINKED_CLUSTER'> = {
  CHANGED: (state, { value }) => state.linkedClusters.table.put(value.clusterId, { value }),
  // A new cluster may get this id and count its keys from the beginning, so the keys that were seen are forgotten.
  FORGOTTEN(state, { value: { clusterId, keepsReceived } }) {
    state.linkedClusters.table.delete(clusterId);
    state.settledSubscriptions.forgetCluster(clusterId);
    if (!keepsReceived) state.fleetDeliveries.received.forgetCluster(clusterId);
  },
};

/**
 * Appliers of FLEET_DELIVERY: a signal, a message or the start of an instance on its way to another cluster. The sender keeps it until it
 * is acknowledged, and the receiver remembers it, to detect repeats.
 */
export const fleetDeliveryEvents: Appliers<'FLEET_DELIVERY'> = {
  QUEUED(state, { key, value }) {
    state.fleetDeliveries.table.put(key, { value, sent: undefined });
    if (value.messageKey >= 0) for (const rows of [state.messages, state.runIds]) rows.markLeaving(value.messageKey);
  },
  BUFFER_MOVING: () => undefined,
  SENDING(state, { key, timestampMs }) {
    const row = state.fleetDeliveries.table.get(key);
    if (row !== undefined) state.fleetDeliveries.table.put(key, { value: row.value, sent: countAttempt(timestampMs, row.sent) });
  },
  RECEIVED: (state, { value }) => state.fleetDeliveries.received.add(value),
  ACKNOWLEDGED: (state, { key }) => state.fleetDeliveries.table.delete(key),
  HANDED_OVER: (state, { key, value }) => state.messages.correlate(key, value.onlyProcessId),
};
