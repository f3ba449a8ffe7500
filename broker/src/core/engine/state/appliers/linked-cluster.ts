/**
 * Appliers of LINKED_CLUSTER, what a partition knows of each other cluster of its fleet, and of FLEET_DELIVERY, the signals, messages and
 * starts that are on their way to one.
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
