/** A cluster as the work on a fleet uses it, whether it is the own one or another. */
import type { ClusterReport, ClusterUtilization } from '@millrace/proto/v1/fleet';
import type { PartitionReport, ReportDetails } from '../../../core/engine/fleet/report.ts';
import type { CommandIntent } from '../../../core/protocol/command-intents.ts';
import { type FleetEntry, type FleetList, isNewerList } from '../../../core/protocol/fleet-list.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Status } from '../../../core/protocol/status.ts';
import type { Value } from '../../../core/protocol/value-types.ts';
import { clusterEntry, fleet } from '../../../core/protocol/values/fleet.ts';
import type { Refusal } from '../service/refusal.ts';

export type Fleet = Value<'FLEET'>;

/** See `InspectMemberResponse` in `link.proto`. */
export interface Inspection
  extends Pick<PartitionReport, 'fleet' | 'keys' | 'definitions' | 'digest' | 'startEvents' | 'searchedEra' | 'heldHashes'> {
  readonly report: ClusterReport;
  readonly origin: string;
  readonly addresses: readonly string[];
  readonly leaders: string;
  readonly owedClusters: readonly number[];
}

export interface MemberCluster {
  inspect(details?: Partial<ReportDetails>): Promise<Inspection | Refusal>;
  /** Processes a FLEET or FLEET_COPY command on its deployment partition. Resolves with what that knows afterwards. */
  submit(command: AnyCommand): Promise<Fleet | Refusal>;
}

/** Who sends commands to whom. See `CarryCommandsRequest` in `link.proto`. */
export interface LinkAddress {
  readonly fleetId: string;
  readonly fromIdentity: string;
  readonly fromTimeline: number;
  readonly toIdentity: string;
  readonly partitionId: number;
}

/** What the leader of a partition answers its own cluster. */
export interface LeaderReport extends PartitionReport {
  readonly partitionId: number;
  readonly term: number;
  readonly backlog: number;
  readonly instancesPerSecond: number;
  /** That of its broker. */
  readonly utilization: ClusterUtilization;
  /** Of the deployment partition: see `ClusterReport` in `fleet.proto`. */
  readonly problems: readonly { readonly clusterId: number; readonly text: string }[];
}

/** A problem would lose its status between brokers. */
export interface Carried {
  readonly refusal?: { readonly code: Status; readonly text: string };
}

/** The link to one other cluster. `link-metrics.ts` describes the members. */
export interface LinkStatus {
  readonly clusterId: number;
  readonly sent?: number;
  readonly dropped?: number;
  readonly failures?: number;
  readonly queuedBytes?: number;
  readonly up?: boolean;
  readonly behind?: boolean | undefined;
}

/** Of what several partitions know, returns that with the newest list. */
export function newestOf(known: readonly (Fleet | undefined)[]): Fleet | undefined {
  return known.reduce((newest, one) => (one !== undefined && isNewerList(one.list, newest?.list) ? one : newest), undefined);
}

export function fleetCommand(intent: CommandIntent<'FLEET'>, value: Partial<Fleet>): AnyCommand {
  return { valueType: 'FLEET', intent, key: -1, value: fleet.codec.complete(value) };
}

/** Returns a command for the home about one cluster. `list` is the one that the caller knows. */
export function changeCommand(intent: CommandIntent<'FLEET'>, list: FleetList, cluster: Partial<FleetEntry>, revision = 0): AnyCommand {
  const named = { ...fleet.codec.initial.list, fleetId: list.fleetId };
  return fleetCommand(intent, { list: named, listVersion: list.version, cluster: clusterEntry.complete(cluster), revision });
}

export function adoptCommand({ list, succession }: Fleet): AnyCommand {
  return fleetCommand('ADOPT', { list, succession });
}
