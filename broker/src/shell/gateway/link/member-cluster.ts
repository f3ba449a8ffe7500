/**
 * The reports that the brokers of a cluster give each other about their fleet, and builders of the commands that change the list of
 * clusters. Only the *home* cluster makes such changes. The others adopt its list.
 */

import type { ClusterUtilization } from '@millrace/proto/v1/fleet';
import type { PartitionReport, ReportDetails } from '../../../core/engine/fleet/report.ts';
import type { CommandIntent } from '../../../core/protocol/command-intents.ts';
import { type FleetEntry, type FleetList, isNewerList } from '../../../core/protocol/fleet-list.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Status } from '../../../core/protocol/status.ts';
import { clusterEntry, fleet } from '../../../core/protocol/values/fleet.ts';
import type { Fleet, LinkAddress, Settings } from '../service/context/cluster-link.ts';

/** What the leader of a partition answers its own cluster. */
export interface LeaderReport extends PartitionReport {
  readonly partitionId: number;
  readonly term: number;
  readonly backlog: number;
  readonly instancesPerSecond: number;
  /** That of its broker. */
  readonly utilization: ClusterUtilization;
  /** Only from partition 1: what keeps this cluster from working with others. */
  readonly problems: readonly { readonly clusterId: number; readonly text: string; readonly reason?: string }[];
  /** The flags of its broker that must be equal across the fleet. A broker of an earlier release reports none. */
  readonly settings?: Settings;
  /** The cluster was restored or promoted, and still waits for the message subscriptions of the other clusters. */
  readonly lacksSubscriptions?: boolean;
  readonly hasArchive?: boolean;
}

/** The answer to commands of another cluster. A refusal is sent as data, because a `Problem` loses its status code between brokers. */
export interface Carried {
  readonly refusal?: { readonly code: Status; readonly text: string };
}

/** Whether a report may take longer than the regular one. */
export function asksForMuch({ withKeys, withDefinitions, withBusinessIds, amongBusinessIds = [] }: Partial<ReportDetails>): boolean {
  return [withKeys, withDefinitions, withBusinessIds].includes(true) || amongBusinessIds.length > 0;
}

/** Of what several partitions know, returns that with the newest list. */
export function newestOf(known: readonly (Fleet | undefined)[]): Fleet | undefined {
  return known.reduce((newest, one) => (one !== undefined && isNewerList(one.list, newest?.list) ? one : newest), undefined);
}

export function fleetCommand(intent: CommandIntent<'FLEET'>, value: Partial<Fleet>): AnyCommand {
  return { valueType: 'FLEET', intent, key: -1, value: fleet.codec.complete(value) };
}

/** Returns a command for the home about one cluster. `list` is the one that the caller knows. */
export function changeCommand(
  intent: CommandIntent<'FLEET'>,
  list: FleetList,
  cluster: Partial<FleetEntry>,
  more: Partial<Fleet> = {},
): AnyCommand {
  const named = { ...fleet.codec.initial.list, fleetId: list.fleetId };
  return fleetCommand(intent, { list: named, listVersion: list.version, cluster: clusterEntry.complete(cluster), ...more });
}

/** Returns the command that makes a cluster take a newer list. `timeline`: that of a promoted standby whose address is not listed yet. */
export function adoptCommand({ list, succession, knownRevision }: Fleet, timeline = 0): AnyCommand {
  return fleetCommand('ADOPT', { list, succession, knownRevision, timeline });
}

declare module '../../cluster/peers/requests.ts' {
  interface Exchanges {
    fleetReports: Exchange<ReportDetails, readonly LeaderReport[]>;
    linkCommands: Exchange<{ readonly address: LinkAddress; readonly commands: string }, Carried>;
    linkReturned: Exchange<Empty, Empty>;
    linkProcess: Exchange<Empty, { readonly processId: string }>;
  }
}
