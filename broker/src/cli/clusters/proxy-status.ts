/**
 * What `millrace status` says about a proxy, and about the fleet (the clusters behind one proxy) that a cluster belongs to. The home is the
 * cluster that takes deployments and changes the list of clusters.
 */
import type { Client, FleetState } from '@millrace/client';
import { UsageError } from '../exit.ts';
import { print, printResult } from '../output.ts';
import { count } from '../queries/text.ts';
import { printClusters, printFaults } from './cluster-table.ts';

/** Returns the gateway's own list of clusters, without asking other clusters. Undefined if the call fails or is not supported. */
export function localFleet(client: Client): Promise<FleetState | undefined> {
  return client.listClusters({ localOnly: true }, { retry: false }).catch(() => undefined);
}

export async function isProxy(client: Client): Promise<boolean> {
  return (await localFleet(client))?.fromProxy === true;
}

/** A proxy has no replicas, so its status is that of its clusters. Resolves with false when one of them has a fault. */
export async function printProxyStatus(
  client: Client,
  version: string,
  { json, comparesReplicas }: { readonly json: boolean; readonly comparesReplicas: boolean },
): Promise<boolean> {
  const fleet = await client.listClusters();
  const addresses = fleet.clusters.flatMap(({ foreign, addresses: [first] }) => (foreign ? [] : (first ?? []))).join(' or ');
  if (comparesReplicas) throw new UsageError(`this is a proxy, which has no replicas: run --hash with --address ${addresses}`);
  if (json) {
    printResult({ version, ...fleet }, true);
    return printFaults(fleet);
  }
  print(`proxy for ${count(fleet.clusters.length, 'cluster')}, version ${version}`);
  const isWell = printClusters(fleet);
  print(`The brokers and partitions of a cluster: millrace status --address ${addresses}`);
  return isWell;
}

/** One line for a cluster that is in a fleet. */
export function describeFleet(fleet: FleetState | undefined): readonly string[] {
  const own = fleet?.clusters.find(({ report }) => report !== undefined);
  if (fleet === undefined || own === undefined) return [];
  const role = own.clusterId === fleet.homeId ? ', and the home' : '';
  return [`cluster ${own.clusterId} in a fleet of ${fleet.clusters.length}: ${own.state}${role}; see 'millrace clusters'`];
}
