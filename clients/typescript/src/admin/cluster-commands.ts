/** Commands for the cluster: its topology, its log, and the clock of test clusters. */

import { AdminService } from '@millrace/proto/v1/admin';
import type { Api } from '../api/gen/api.ts';
import { type Batches, iterateStream } from '../calls/iterate-stream.ts';
import type { Transport } from '../calls/transport.ts';
import type { CallOptions } from '../options.ts';
import { type Duration, parseDuration } from '../values/duration.ts';
import { type PositionToken, tokensFromWire, tokensToWire } from '../values/position-token.ts';
import { type ClusterState, clusterStateFromWire, type Topology, topologyFromWire } from './cluster-state.ts';
import { type FollowRecordsRequest, type LogRecord, recordCommands } from './log-records.ts';
import { type BalanceProgress, type BalanceRequest, progressFromWire } from './replica-balance.ts';
import type { FinalizeUpgradeRequest } from './upgrade.ts';

/** A partition and a broker. */
export interface ReplicaPlace {
  /** As in `Replica`. */
  readonly partitionId: number;
  readonly nodeId: number;
}

/** The replica that a broker loses. */
export interface ReplicaRemoval extends ReplicaPlace {
  /**
   * The fewest voting replicas that must remain; otherwise FAILED_PRECONDITION. It keeps two concurrent removals from together removing too
   * many. Default: no minimum.
   */
  readonly stayingMin?: number;
}

/** How many partitions there shall be. */
export interface AddPartitionsRequest {
  /** Number of partitions afterwards, 63 at most. */
  readonly partitionCount: number;
  /** Only returns what would be added. Default false. */
  readonly dryRun?: boolean | undefined;
}

/** A new partition. */
export interface AddedPartition {
  /** As in `Replica`. */
  readonly partitionId: number;
  /** The brokers that have a replica, the one that shall lead first. */
  readonly nodeIds: readonly number[];
}

/** The clock of a cluster after a command changed it. */
export interface ClockState {
  /** ms since the epoch. */
  readonly timeMs: number;
  readonly positions: readonly PositionToken[];
}

/**
 * Commands for the cluster. Those marked "Millrace only" reject with UNIMPLEMENTED at other
 * gateways.
 */
export interface ClusterCommands {
  /**
   * Reads the brokers, the partitions and their roles.
   *
   * @example
   * const { brokers } = await client.topology();
   */
  topology(options?: CallOptions): Promise<Topology>;
  /**
   * Reads the brokers and replicas with terms and positions. Millrace only.
   *
   * @example
   * const { brokers } = await client.clusterState();
   */
  clusterState(request?: { readonly after?: readonly PositionToken[] }, options?: CallOptions): Promise<ClusterState>;
  /**
   * Reads the hash of a replica's state, at `position` as soon as it is reached. Equal replicas
   * have equal hashes. Millrace only.
   *
   * @example
   * const { hash } = await client.stateHash({ partitionId: 1 });
   */
  stateHash(
    request: { readonly partitionId: number; readonly position?: string; readonly timeout?: Duration },
    options?: CallOptions,
  ): Promise<{ readonly hash: string; readonly nodeId: number; readonly position: PositionToken | undefined }>;
  /**
   * Ends the pause that a cluster is in after a restore: timers fire, and jobs are given out. A repeat changes nothing.
   * UNAVAILABLE when a partition has no leader; the others have resumed then. Millrace only.
   *
   * @example
   * await client.resumeCluster();
   */
  resumeCluster(options?: CallOptions): Promise<void>;
  /**
   * Gives a broker a replica of a partition. Resolves when it has all data and votes. If that takes more
   * than a minute, the call ends with DEADLINE_EXCEEDED: repeat it to wait. Millrace only.
   *
   * @example
   * await client.addReplica({ partitionId: 2, nodeId: 3 }, { deadline: '2m' });
   */
  addReplica(request: ReplicaPlace, options?: CallOptions): Promise<void>;
  /**
   * Takes the replica of a partition from a broker, which deletes its data. FAILED_PRECONDITION when the
   * others could not work without it. Millrace only.
   *
   * @example
   * await client.removeReplica({ partitionId: 2, nodeId: 0 }, { deadline: '2m' });
   */
  removeReplica(request: ReplicaRemoval, options?: CallOptions): Promise<void>;
  /**
   * Adds partitions while the broker or the cluster works, and resolves with them when clients can use
   * them. The result is empty when the cluster already had that many. DEADLINE_EXCEEDED means that it takes longer
   * than a minute and goes on: repeat it to wait. Millrace only.
   *
   * @example
   * const added = await client.addPartitions({ partitionCount: 6 }, { deadline: '2m' });
   */
  addPartitions(request: AddPartitionsRequest, options?: CallOptions): Promise<readonly AddedPartition[]>;
  /**
   * Spreads the replicas evenly over the brokers, and yields each step when it begins. The iteration ends when all
   * are in force; leaving it stops the balancing after the current step. After an error, call it again.
   * INVALID_ARGUMENT when a broker is unknown or there are too few; FAILED_PRECONDITION when a partition has no
   * leader. Millrace only.
   *
   * @example
   * for await (const step of client.balanceReplicas({ without: [0] })) console.log(step);
   */
  balanceReplicas(request?: BalanceRequest, options?: CallOptions): Batches<BalanceProgress>;
  /**
   * Ends a rolling upgrade by raising the feature level, which decides what records and formats the cluster may write. Afterwards no broker
   * can go back to a release without that level. FAILED_PRECONDITION when a broker does not answer, or a member does not support it.
   * Millrace only.
   *
   * @example
   * const { level } = await client.finalizeUpgrade();
   */
  finalizeUpgrade(
    request?: FinalizeUpgradeRequest,
    options?: CallOptions,
  ): Promise<{ readonly previousLevel: number; readonly level: number }>;
  /**
   * Iterates over committed records in the order of the log. Millrace only.
   *
   * @example
   * for await (const record of client.followRecords({ valueTypes: ['INCIDENT'], follow: true })) {
   *   console.log(record.intent, record.key);
   * }
   */
  followRecords(request?: FollowRecordsRequest, options?: CallOptions): Batches<LogRecord>;
  /**
   * Stops the clock of a test cluster at a time. FAILED_PRECONDITION when the broker uses the clock
   * of its machine. Millrace only.
   *
   * @example
   * await client.pinClock({ time: new Date('2026-01-01T00:00:00Z') });
   */
  pinClock(request: { readonly time: Date | number }, options?: CallOptions): Promise<ClockState>;
  /**
   * Moves the clock of a test cluster forward. Millrace only.
   *
   * @example
   * await client.advanceClock({ by: '3h' });
   */
  advanceClock(request: { readonly by: Duration }, options?: CallOptions): Promise<ClockState>;
  /**
   * Sets the clock of a test cluster back to the time of its machine. Millrace only.
   *
   * @example
   * await client.resetClock();
   */
  resetClock(options?: CallOptions): Promise<ClockState>;
}

/** How long a broker waits by default until it has reached the position, ms. */
const HASH_WAIT_DEFAULT_MS = 5_000;

/** Creates the commands on top of a transport. */
export function createClusterCommands(transport: Transport, api: Api): ClusterCommands {
  return {
    async topology(options) {
      return topologyFromWire(await api.topology({}, options));
    },
    async clusterState(request, options) {
      const message = { after: tokensToWire(request?.after ?? []) };
      return clusterStateFromWire(await transport.unary(AdminService.getTopology, message, { idempotent: true }, options));
    },
    async stateHash({ partitionId, position, timeout }, options) {
      const waitMs = parseDuration(timeout ?? HASH_WAIT_DEFAULT_MS);
      const message = { partitionId, position: BigInt(position ?? 0), timeoutMs: BigInt(waitMs) };
      const answer = await transport.unary(AdminService.getStateHash, message, { idempotent: true, waitMs }, options);
      const [token] = tokensFromWire(answer.position === undefined ? [] : [answer.position]);
      return { hash: answer.hash, nodeId: answer.nodeId, position: token };
    },
    async resumeCluster(options) {
      await transport.unary(AdminService.resumeCluster, {}, { idempotent: true }, options);
    },
    async addReplica({ partitionId, nodeId }, options) {
      await transport.unary(AdminService.addReplica, { partitionId, nodeId }, { idempotent: true }, options);
    },
    async removeReplica({ partitionId, nodeId, stayingMin = 0 }, options) {
      await transport.unary(AdminService.removeReplica, { partitionId, nodeId, stayingMin }, { idempotent: true }, options);
    },
    addPartitions: async ({ partitionCount, dryRun = false }, options) =>
      (await transport.unary(AdminService.addPartitions, { partitionCount, dryRun }, { idempotent: true }, options)).added,
    balanceReplicas({ replicas, without = [], dryRun = false } = {}, options) {
      const message = { replicas, withoutNodeIds: [...without], dryRun };
      const open = () => transport.serverStream(AdminService.balanceReplicas, message, undefined, options);
      return iterateStream(open, progressFromWire, options?.signal);
    },
    finalizeUpgrade: ({ level = 0, dryRun = false } = {}, options) =>
      transport.unary(AdminService.finalizeUpgrade, { level, dryRun }, { idempotent: true }, options),
    ...recordCommands(transport),
    pinClock: async ({ time }, options) => clockOf(await api.pinClock({ time: Number(time) }, options)),
    advanceClock: async ({ by }, options) => clockOf(await api.advanceClock({ duration: by }, options)),
    resetClock: async (options) => clockOf(await api.resetClock({}, options)),
  };
}

function clockOf({ time, positions }: Api.PinClockResponse): ClockState {
  return { timeMs: time.getTime(), positions };
}
