/** What the broker passes to a partition when it opens it, and what it gets back. */

import type { PartitionReport, ReportDetails } from '../../../core/engine/fleet/report.ts';
import type { FleetState } from '../../../core/engine/state/fleet.ts';
import type { State } from '../../../core/engine/state/state.ts';
import type { DiskState } from '../../../core/membership/properties.ts';
import type { FeatureLevels } from '../../../core/protocol/levels.ts';
import type { Problem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { MemberChange } from '../../../core/raft/configuration.ts';
import type { Packet } from '../../../core/raft/types.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Snapshot } from '../store/snapshot.ts';
import type { DiskClaims } from './budgets/disk-claims.ts';
import type { MemoryBudget } from './budgets/memory-budget.ts';
import type { JobWaits } from './jobs/job-waits.ts';
import type { LeaseHolders } from './jobs/lease-holders.ts';
import type { LogRetentions } from './log-retentions.ts';
import type { Partition } from './partition.ts';
import type { LastLeader, OtherReplica } from './raft/leader-hand-over.ts';
import type { Members } from './raft/raft-file.ts';
import type { ExportSource } from './records/export-source.ts';
import type { CommittedLog } from './records/record-reader.ts';

/** The time and the time zone that the brokers of a cluster agree on. */
export interface ClusterTime {
  /** The system clock, except that it is never far ahead of the majority. */
  readonly clock: Clock;
  readonly timeZone: string;
  /** False in the first moments of a broker, until it knows the clocks of enough others. */
  readonly isCompared: boolean;
  /** Whether it knows the clock of any other broker. */
  readonly knowsOthers: boolean;
  /** Whether the majority agrees with the clock of this broker. */
  readonly isConfirmed: boolean;
  /** The time from which a new leader continues while {@link clock} is behind the log's newest record. Default: the time of that record. */
  resumedMs?(newestRecordMs: number): number;
  /** Whether a broker should not lead, because its clock or its time zone is not the majority's. */
  isOutvoted(nodeId: number): boolean;
  /** Calls the listener after each comparison, about once a second. Returns a function that removes the listener. */
  onCompared(listener: () => void): () => void;
}

/** The builds of the brokers. A build names the engine and its rules of time zones: equal builds process a command alike. */
export interface Builds {
  readonly own: string;
  /** The newest build that a broker has announced; undefined if none is known. It is asked for at each tick of Raft. */
  of(nodeId: number): string | undefined;
}

/** How this broker takes part in the replication of a partition. */
export interface ReplicaOptions {
  /** The Raft id for a new replica, made of the broker's node id and a number for its disk. An existing replica keeps its id. */
  readonly id: number;
  /**
   * The first members of the group, in the order in which they should lead. It counts only for a new
   * partition; afterwards the log says who the members are. Empty for a replica that joins a group, or
   * that has lost its disk: it waits until the leader adds it.
   */
  readonly firstMembers: readonly number[];
  /**
   * The newest bytes of the log that are kept although the stored state covers them, so that a replica that was
   * away needs no snapshot. Default 64 MiB.
   */
  readonly keptLogBytes?: number;
  /** Sends a packet to another replica of the partition. It may get lost. */
  send(to: number, packet: Packet): void;
  /** Sends a request to `snapshotPiece` of another replica. */
  askForSnapshot(from: number, request: Uint8Array): Promise<Uint8Array | Problem>;
  /** Whether another replica has told the cluster that it needs a restart. It is not asked to lead. */
  hasFailed(id: number): boolean;
  /** Tells all members of the cluster that this broker may say nothing for so long. */
  announceSilence?(silentMs: number): void;
  /** The election time-out as a multiple of 500 ms, for slow links. Default 1. */
  readonly timeoutFactor?: number;
  /** Default: the clock and the time zone of this broker count. */
  readonly time?: ClusterTime;
  /** Default: all replicas have the same build. */
  readonly builds?: Builds;
}

/** Settings and services of a partition. */
export interface OpenPartitionOptions {
  /** The number that operators see, from 1. */
  readonly id: number;
  /** The upper bits of the partition's keys. */
  readonly number: number;
  /** 0 to 15. */
  readonly clusterId: number;
  /** Number of partitions that the cluster began with. */
  readonly firstPartitionCount: number;
  /**
   * The folder of this partition alone. It is created if it is missing. The broker holds the lock
   * of the data folder.
   */
  readonly directory: string;
  readonly platform: Platform;
  /** IANA name of the time zone for dates in processes. A change is written to the log. */
  readonly timeZone: string;
  /** The identity of the cluster. A new partition begins with it. */
  readonly identity?: string | undefined;
  /** A new partition begins after this position, with this term. Default: at the start. */
  readonly beginsAfter?: { readonly lastPosition: number; readonly lastTerm: number } | undefined;
  /** The feature levels that this build supports. Default: `LEVELS`. */
  readonly levels?: FeatureLevels | undefined;
  /** Returns the feature level with which a new cluster begins. Default: the highest of `levels`. */
  readonly firstLevel?: (() => number) | undefined;
  /** Returns the feature level in force, as far as the broker knows it. Default: none. */
  readonly clusterLevel?: (() => number) | undefined;
  /** Whether a leader sets the log's time back to the system clock if it is ahead (`--reset-log-time`). Default false. */
  readonly resetsLogTime?: boolean;
  /** Limits of one process instance. A change is written to the log. Default: the initial values of PARTITION. */
  readonly instanceLimits?: { readonly instanceBytesMax: number; readonly instanceElementsMax: number };
  /**
   * Size of a segment of the log, in bytes. Default: by the size of the disk and the number of
   * partitions.
   */
  readonly segmentBytes?: number;
  /**
   * How many waiting process instances stay in memory. Further ones are paged out, and read from the store when they continue. Default:
   * 10,000, plus 64 MiB of runs that consist of a single job. New work is refused when three times as many new instances await paging. At a
   * start, large tables with more rows than this begin paged out.
   */
  readonly waitingInMemoryMax?: number;
  /** What the replicas of a process share. Default: memory has no limit in bytes, and the disk only a fixed reserve. */
  readonly budgets?: { readonly memory: MemoryBudget; readonly disk: DiskClaims } | undefined;
  /**
   * Calls the listener after each move of a controlled clock. Returns a function that removes the
   * listener. Undefined with the system clock.
   */
  readonly onClockMove?: ((listener: () => void) => () => void) | undefined;
  /**
   * Sends a command to another partition of the cluster. It may get lost: the sender repeats it
   * until it is acknowledged.
   */
  send(partitionId: number, command: AnyCommand): void;
  /**
   * Returns the position up to which the exporters of this broker need no more records. The log
   * after it is kept. Default: no exporter needs any.
   */
  readonly exportedPosition?: (() => number) | undefined;
  /** Returns sentences for operators: which exporters still need the log before a position, and how to release it. */
  readonly explainExporters?: ((position: number) => readonly string[]) | undefined;
  /** Like {@link exportedPosition}, for the exporters that post alerts to a chat. Their log is dropped before new work is refused. */
  readonly alertedPosition?: (() => number) | undefined;
  /** Undefined when only this broker has the partition. */
  readonly replica?: ReplicaOptions | undefined;
  /**
   * Whether the broker has no other partition, and belongs to no cluster. Then a sync may block its thread, because all
   * commands wait for it anyway. Default: it has others.
   */
  readonly isOnlyPartition?: (() => boolean) | undefined;
  /** Whether this broker leads another partition, so that what is sent there arrives at once. Default: it leads none. */
  readonly isLedHere?: ((partitionId: number) => boolean) | undefined;
  /** Called when role, term or known leader of this replica have changed. */
  roleChanged?(): void;
  /** Called when the replica has stopped because its data does not fit its group: it is an old copy, or from before a restore. */
  outdated?(reason: string): void;
  /** Called on the leader when the addition or removal of partitions has advanced. */
  partitionsChanged?(): void;
  /** Counts how long the jobs that the leader gives out have waited. */
  readonly jobWaits?: JobWaits;
  /** Counts what each worker holds, over all replicas of the broker. */
  readonly leaseHolders?: LeaseHolders;
  /** The longest time that a failed run stays in the state, ms. Default: 30 days. */
  readonly failedRunKeepMs?: number | undefined;
  /** The leader calls it for each run that has ended as failed. */
  readonly runFailed?: (type: string, tenantId: string) => void;
  /** Called by the leader when a job is put off, because a worker's code did not match the job's recorded durable steps. */
  readonly noFittingWorker?: (type: string, tenantId: string) => void;
  /** How a leader reaches the other clusters of its fleet. Default: it does not. */
  readonly fleetLink?:
    | {
        /** As {@link send}, from the partition with an id to the one with a number. */
        send(fromId: number, toNumber: number, command: AnyCommand): void;
        /** Called when this partition's state of the fleet has changed. `isAwaited`: somebody waits for that change to become known. */
        changed(isAwaited: boolean): void;
        /** Whether the broker has started, and has not caught up with the other clusters yet. */
        readonly holdsDueWork?: (known: FleetState) => boolean;
      }
    | undefined;
  /** Counters of this partition. Each becomes the metric `millrace_partition_<snake_case>`. */
  readonly metrics: Record<string, number>;
  readonly log: Logger;
}

/** An open partition, or why it cannot be opened. */
export type OpenedPartition =
  | {
      readonly partition: Partition;
      /** Number of this replica in its group. */
      readonly replicaId: number;
      /** Appends a command of another partition. Nobody waits for its answer. */
      receive(command: AnyCommand): void;
      /** Another partition can be reached again: requests to it that have no answer are repeated now. */
      repeatRequests(): void;
      /** Handles a packet of another replica of this partition. */
      receivePacket(packet: Packet): void;
      /** Answers the request of another replica for a piece of a snapshot. */
      snapshotPiece(member: number, request: Uint8Array): Promise<Uint8Array | Problem>;
      /** The process of another replica has ended, so it does not lead any more. */
      replicaEnded(member: number): void;
      /** The records and the state for exporters on this broker. */
      readonly exportSource: ExportSource;
      /** The committed batches as they are, for the archive. */
      readonly committedLog: CommittedLog;
      /** Keeps the log for a reader. */
      readonly retentions: Pick<LogRetentions, 'add'>;
      /**
       * The rows of the store, for `StateStore.paste`. They have the effects of all commands up to the position, and those
       * are committed. The position is some seconds old; 0 while nothing is stored. Rejects when the store cannot be read.
       */
      storedState(): Promise<Snapshot<Uint8Array>>;
      /** Whether a full disk stops new commands, or even the replication. */
      diskState?(): DiskState;
      /** The deadlines of the jobs that were given out through a gateway, by job key. */
      leases(gateway: number): ReadonlyMap<number, number>;
      /** Resolves when the activations that are under way now have been answered. */
      activationsAnswered(): Promise<void>;
      /** The engine's state, as far as this replica has applied the log. */
      state(): State;
      /** Calls `read`, which reads the state, again until the rows that it needs are in memory. Rejects if the store cannot be read. */
      whenLoaded?<T>(read: () => T): Promise<T>;
      /** This partition's part of the status report that its cluster sends to the proxies of a fleet. */
      fleetReport?(details: ReportDetails): PartitionReport;
      /** The members of the group, as this replica knows them. */
      members(): Members;
      /** The other replicas, as this one knows them while it leads. */
      others(): readonly OtherReplica[];
      /**
       * Hands leadership to another replica before a planned stop, preferably to `to`. Resolves when it has taken over, or after a
       * time-out.
       */
      handOver(to?: number): Promise<void>;
      /**
       * Adds, promotes or removes one replica. Only on the leader. Resolves when the change is in force, or with the reason why it may not
       * be.
       */
      changeMember(change: MemberChange): Promise<Problem | undefined>;
      /** Writes the identity of the cluster to a log that has none. It ends as a change of the members does. */
      writeIdentity(identity: string): Promise<Problem | undefined>;
      /** The last leader that this replica has followed since it was opened. */
      lastLeader(): LastLeader;
      /** Refuses new commands, answers committed ones, stores the state, and closes all files. */
      close(): Promise<void>;
    }
  | OpenPartitionProblem;

/**
 * Why a partition cannot be opened. With `corrupt`, data that was durable is damaged or missing. With
 * `disk-full`, it can be opened when there is space again.
 */
export interface OpenPartitionProblem extends Problem {
  readonly kind?: string;
}

export type OpenPartition = (options: OpenPartitionOptions) => Promise<OpenedPartition>;
