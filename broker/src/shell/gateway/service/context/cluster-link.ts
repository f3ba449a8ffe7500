/**
 * What the operations of a broker need of the *link*, its connection to the other clusters of its fleet. `link/` implements it. Each
 * restore of a cluster begins a new *timeline*, and a *clone* is a broker that runs on a copy of a cluster's data.
 */
import type { ClusterReport } from '@millrace/proto/v1/fleet';
import type { Arrival } from '../../../../core/engine/fleet/move/released.ts';
import type { PartitionReport, ReportDetails } from '../../../../core/engine/fleet/report.ts';
import type { FleetList } from '../../../../core/protocol/fleet-list.ts';
import type { PlaceFindings } from '../../../../core/protocol/message-places.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { Locate, Located } from '../routing/moved-keys.ts';
import type { CommandRpc } from './command-rpc.ts';
import type { Answered, ForwardOptions } from './submit.ts';

export interface ClusterLink {
  /** This cluster, as it serves the others. */
  readonly own: MemberCluster & {
    readonly id: number;
    locate(keys: readonly bigint[]): Promise<Located | Refusal>;
    carry(address: LinkAddress, commands: Buffer): Promise<object | Refusal>;
    identify(nodeId: number): Promise<{ readonly processId: string } | Refusal>;
  };
  /** Refuses commands from clones of other clusters, by asking the listed address whether the sending process is its own. */
  readonly senders: {
    notice(sender: LinkSenderId | undefined): string;
    refuse(sender: LinkSenderId | undefined): Promise<Refusal | undefined>;
    refuseCommand(sender: LinkSenderId | undefined, command: AnyCommand): Promise<Refusal | undefined>;
  };
  /** Reaches the instances that have moved to other clusters, and those that wait there for a message. */
  readonly moved: {
    others(): Promise<readonly (readonly [number, Locate])[]>;
    forward<Request, Response>(
      clusterId: number,
      rpc: CommandRpc<Request, Response>,
      request: Request,
      options: ForwardOptions,
      answered: Answered<Response>,
    ): Promise<void>;
  };
  /** The newest list of clusters that this member knows. */
  list(): Promise<FleetList | undefined>;
  status(): readonly LinkStatus[];
}

export type Fleet = Value<'FLEET'>;

/** The flags that must be equal in all clusters of a fleet, with their values. */
export type Settings = Readonly<Record<string, string>>;

/** What a cluster says about itself to another: its list of clusters, health, definitions and unfinished work (`InspectMemberResponse`). */
export interface Inspection
  extends Pick<PartitionReport, 'fleet' | 'keys' | 'definitions' | 'digest' | 'startEvents' | 'searchedEra' | 'heldHashes'>,
    PlaceFindings {
  readonly report: ClusterReport;
  readonly origin: string;
  readonly addresses: readonly string[];
  readonly leaders: string;
  readonly owedClusters: readonly number[];
  readonly settings: Settings;
  readonly releasedMoves: readonly string[];
  readonly arrivals: readonly Arrival[];
  readonly businessIds: readonly string[];
  readonly senderProblem?: string;
  readonly scheduleCount: number;
  readonly scheduleNames: readonly string[];
  readonly failedRuns: number;
}

/** A cluster as the work on a fleet uses it, whether it is the own one or another. */
export interface MemberCluster {
  inspect(details?: Partial<ReportDetails>): Promise<Inspection | Refusal>;
  /** Processes a FLEET or FLEET_COPY command on its deployment partition. Resolves with what that knows afterwards. */
  submit(command: AnyCommand): Promise<Fleet | Refusal>;
}

/** The broker process that sends a call. `processId` is random, so that a clone has another one. */
export interface LinkSenderId {
  readonly clusterId: number;
  readonly nodeId: number;
  readonly processId: string;
}

/** The sender and the target partition of commands between clusters. The receiver refuses them unless all of it matches its list. */
export interface LinkAddress {
  readonly fleetId: string;
  readonly fromIdentity: string;
  readonly fromTimeline: number;
  readonly toIdentity: string;
  readonly partitionId: number;
}

/**
 * The metrics of the link to one other cluster: counts of commands, whether it answers (`up`), and whether it lacks deployments (`behind`).
 */
export interface LinkStatus {
  readonly clusterId: number;
  readonly sent?: number;
  readonly dropped?: number;
  readonly failures?: number;
  readonly queuedBytes?: number;
  readonly up?: boolean;
  readonly behind?: boolean | undefined;
}
