/** The clusters that a proxy knows. All parts of the proxy reach them through these types. */
import type { ClusterReport } from '@millrace/proto/v1/fleet';
import type { FleetEntry, FleetList } from '../../../core/protocol/fleet-list.ts';
import type { Cancel } from '../../platform/timers.ts';
import type { Channel } from '../fleet/channel.ts';
import type { DefinitionKeys } from '../fleet/definition-keys.ts';
import type { CommandRpc } from '../service/context/command-rpc.ts';
import type { Answered, ForwardOptions } from '../service/context/submit.ts';
import type { Refusal } from '../service/requests/refusal.ts';
import type { ClusterJobs } from './jobs/cluster-jobs.ts';

/** How a proxy judges a cluster. `silent`: it does not answer. `down`: it refuses connections or calls, or is not the cluster of the list. */
export type ClusterHealth = 'up' | 'silent' | 'down';

/** One cluster behind the proxy. The object stays the same while the cluster is in the list. */
export interface ProxiedCluster {
  /** From 0 to 15, as in the upper bits of keys. */
  readonly id: number;
  readonly entry: FleetEntry;
  /** What it said of itself when it was last asked. Undefined before that, and for a foreign cluster. */
  readonly report: ClusterReport | undefined;
  /** Only a cluster that is `up` gets calls; the others get probes. */
  readonly health: ClusterHealth;
  /** Whether jobs may be taken from it: it is up, and has had the time to catch up on the suspensions and job limits that it missed. */
  readonly sendsJobs: boolean;
  /** Whether it is up, but has finished no create or message within the silence time-out, although some are waiting. */
  readonly isHung?: boolean;
  /** For how long it has reported that the given cluster lacks its message subscriptions, in milliseconds. Undefined if it does not. */
  uninformedMs?(clusterId: number): number | undefined;
  /** Its calls end with UNAVAILABLE when the cluster falls silent. */
  readonly channel: Channel;
  readonly definitionKeys: DefinitionKeys;
  /** How jobs come from a foreign cluster, one that speaks only Zeebe's protocol. Undefined for ours. */
  readonly foreignJobs?: ClusterJobs | undefined;
  /** `failOvers`: commands that it did not take, and that went on to another cluster. */
  readonly counts: { failOvers: number };
  /** Why the cluster gets no calls, as a refusal that names it. Undefined if it is up. */
  readonly unavailable: Refusal | undefined;
  /**
   * Runs a command in this cluster. Request and response have the definition keys of the fleet. A cluster that is not up
   * refuses at once, with `isUnwritten`.
   */
  forward<Request, Response>(
    rpc: CommandRpc<Request, Response>,
    request: Request,
    options: ForwardOptions,
    answered: Answered<Response>,
  ): void;
}

export interface Clusters {
  /** The newest list. Undefined until a cluster has sent one. */
  readonly list: FleetList | undefined;
  /** Ordered by id. A change makes a new array. */
  readonly all: readonly ProxiedCluster[];
  /** The cluster that decides about deployments and the list. */
  home(): ProxiedCluster | Refusal;
  ofId(id: number): ProxiedCluster | Refusal;
  /** The cluster that has issued a key. */
  ofKey(key: bigint): ProxiedCluster | Refusal;
  /**
   * Runs `find`, and once more with the newest list if it finds no cluster. The cluster may have just been added, so NOT_FOUND
   * becomes UNAVAILABLE unless all clusters have sent their list.
   */
  lookUp(find: () => ProxiedCluster | Refusal): Promise<ProxiedCluster | Refusal>;
  /**
   * Chooses a cluster for new work, by weight and the own site first, among those that are active, up and not `tried`.
   * A foreign one is chosen only with `mayBeForeign`.
   */
  pick(tried?: readonly ProxiedCluster[], mayBeForeign?: boolean): ProxiedCluster | undefined;
  /** Why {@link pick} finds none. */
  noneAvailable(): Refusal;
  /** Asks the clusters that are up for their list, and resolves when they have answered or failed. Calls share rounds. */
  refresh(isAsked?: (cluster: ProxiedCluster) => boolean): Promise<void>;
  /** Calls `changed` after the list, the health of a cluster or its `sendsJobs` has changed. */
  onChange(changed: () => void): Cancel;
}
