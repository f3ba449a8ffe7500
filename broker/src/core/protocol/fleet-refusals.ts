/** The rejections of a cluster whose place in its fleet does not allow a command. They change nothing, so a proxy asks another cluster. */
import { entryOf, type FleetList } from './fleet-list.ts';
import { type Rejection, rejection } from './record.ts';

const NO_CREATES = 'Expected a cluster that takes new process instances, but cluster ';
const NOT_HOME = 'Expected the home of the fleet, but cluster ';

/** `reason` continues "cluster 3", for example with "is draining". */
export function noCreates(clusterId: number, reason: string): Rejection {
  return rejection('INVALID_STATE', `${NO_CREATES}${clusterId} ${reason}: send the request to a proxy of the fleet`);
}

/** Whether a rejection reason, or an error message that contains one, is that of {@link noCreates}. */
export function isNoCreates(message: string): boolean {
  return message.includes(NO_CREATES);
}

export function notHome(clusterId: number, list: FleetList): Rejection {
  const address = entryOf(list, list.homeId)?.addresses[0];
  return rejection(
    'INVALID_STATE',
    `${NOT_HOME}${clusterId} is not: send the request to a proxy of the fleet, or to cluster ${list.homeId} at ${address}`,
  );
}

/** Whether a rejection reason, or an error message that contains one, is that of {@link notHome}. */
export function isNotHome(message: string): boolean {
  return message.includes(NOT_HOME);
}

export function restoredHome(clusterId: number): Rejection {
  return rejection(
    'INVALID_STATE',
    `Expected a home that has all deployments of its fleet, but cluster ${clusterId} was restored from a backup: run 'millrace clusters force-home ID' with the cluster that has the newest ones`,
  );
}
