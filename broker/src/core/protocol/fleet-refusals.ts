/**
 * The rejections of a cluster whose role in its fleet (several clusters behind a proxy) does not allow a command. They change nothing, so a
 * proxy can ask another cluster. The *home* is the one cluster that takes deployments and changes the list of clusters.
 */
import { entryOf, type FleetList } from './fleet-list.ts';
import { type Rejection, rejection } from './record.ts';

/** The cluster takes no new instances. `state` completes the sentence "cluster 3 ...", for example with "is draining". */
export function noCreates(clusterId: number, state: string): Rejection {
  return rejection(
    'INVALID_STATE',
    `Expected a cluster that takes new process instances, but cluster ${clusterId} ${state}: send the request to a proxy of the fleet`,
    { name: 'NO_NEW_INSTANCES' },
  );
}

export function notHome(clusterId: number, list: FleetList): Rejection {
  const address = entryOf(list, list.homeId)?.addresses[0];
  return rejection(
    'INVALID_STATE',
    `Expected the home of the fleet, but cluster ${clusterId} is not: send the request to a proxy of the fleet, or to cluster ${list.homeId} at ${address}`,
    { name: 'NOT_HOME', homeId: list.homeId },
  );
}

export function restoredHome(clusterId: number): Rejection {
  return rejection(
    'INVALID_STATE',
    `Expected a home that has all deployments of its fleet, but cluster ${clusterId} was restored from a backup: run 'millrace clusters force-home ID' with the cluster that has the newest ones`,
  );
}
