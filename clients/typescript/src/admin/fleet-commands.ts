/**
 * Commands that manage a fleet: several clusters that share their deployments, and that clients reach through a proxy. One cluster, the
 * "home", decides about deployments and changes to the list of clusters.
 */
import { type ClusterEntry, type ClusterReport, ClusterState, FleetService, type ListClustersResponse } from '@millrace/proto/v1/fleet';
import type { Transport } from '../calls/transport.ts';
import { invalidArgument } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';

/** A change may wait so long for other clusters, ms. */
const CHANGE = { idempotent: true, waitMs: 15_000 } as const;
const CLUSTER_ID_MAX = 15;
const WEIGHT_MAX = 1_000_000;

/** The clusters of a fleet, as the proxy or broker that was asked sees them. */
export interface FleetState {
  /** Whether a proxy has answered. Only a proxy knows shares. */
  readonly fromProxy: boolean;
  /** The cluster that decides deployments and changes of the list. Undefined: the cluster that was asked is in no fleet. */
  readonly homeId: number | undefined;
  /** Ordered by id. Empty without a fleet. */
  readonly clusters: readonly FleetCluster[];
}

/** An entry of the list, with what is known of its health and load. */
export interface FleetCluster {
  /** From 0 to 15, as in its keys. */
  readonly clusterId: number;
  /** Its gateways, host:port. */
  readonly addresses: readonly string[];
  /** '' if it has none. */
  readonly site: string;
  readonly weight: number;
  /**
   * Only an active cluster gets new instances. A joining one is still receiving the deployments, and a draining one finishes its running
   * instances. A lost one has been given up, so the others no longer wait for it.
   */
  readonly state: 'joining' | 'active' | 'draining' | 'lost';
  /** It speaks only Zeebe's protocol, so it has no report. */
  readonly foreign: boolean;
  /** Undefined with `localOnly`. */
  readonly reachable: boolean | undefined;
  /** Why it cannot be reached, or why another cluster cannot work with it. */
  readonly problems: readonly string[];
  /** The part of the proxy's new instances that go there, from 0 to 1. Undefined from a broker. */
  readonly share: number | undefined;
  /** Undefined if it has not answered. */
  readonly report: FleetClusterReport | undefined;
}

/** What a cluster says of itself. */
export interface FleetClusterReport {
  /** The feature level in force. */
  readonly level: number;
  readonly partitionCount: number;
  /** Ids of partitions whose leaders have not answered. The counts lack them. */
  readonly silentPartitions: readonly number[];
  /** Whether it lacks deployments that another cluster has. */
  readonly behind: boolean;
  /** Instances that it has started in a second, lately. */
  readonly instancesPerSecond: number;
  /** Commands that wait to be processed. */
  readonly backlog: number;
  /** The used part of the main thread, the heap and the disk, from 0 to 1. Each is the highest among the brokers that lead a partition. */
  readonly utilization: { readonly cpu: number; readonly memory: number; readonly disk: number };
  /** What must end before it can be removed. */
  readonly left: {
    readonly instances: number;
    readonly messages: number;
    /** Request ids that it still remembers. */
    readonly ids: number;
    /** Signals and messages that another partition has not acknowledged. */
    readonly deliveries: number;
    readonly batchOperations: number;
    readonly startTimers: number;
  };
}

/** A cluster that shall be in the list. */
export interface AddClusterRequest {
  /** One or more of its gateways, host:port, as proxies and the brokers of other clusters reach them. */
  readonly addresses: readonly string[];
  /** Proxies prefer the clusters of their own site. Default: none. */
  readonly site?: string | undefined;
  /** From 0 to 1,000,000. Default: 100. */
  readonly weight?: number | undefined;
  /** Uses only Zeebe's protocol with it. Default: only if it knows nothing else. */
  readonly foreign?: boolean | undefined;
  /** The id of a foreign cluster. Default: 0 if it is free, which leaves its keys as they are; else the highest free one. */
  readonly foreignId?: number | undefined;
}

/** Names one cluster of the list. */
export interface ClusterRequest {
  readonly clusterId: number;
}

/** Options of a change that can lose or repeat work. */
export interface RiskyChangeOptions extends CallOptions {
  /** Called with a description of the risks, if there are any, after the change has succeeded. Brokers log the same text. */
  readonly onWarning?: ((warning: string) => void) | undefined;
}

/**
 * Fleet commands, for a proxy or any broker of a fleet. Millrace only. Changes need the permission `administer` and a reachable home
 * cluster, and are safe to repeat. They reject with NOT_FOUND for a cluster that is not in the list, with FAILED_PRECONDITION when the
 * change is not possible, and with UNAVAILABLE when a cluster that they need does not answer.
 */
export interface FleetCommands {
  /**
   * Returns the clusters with their health, their load and what is left in them. With `localOnly`, no other cluster is asked.
   *
   * @example
   * for (const { clusterId, state, report } of (await client.listClusters()).clusters) console.log(clusterId, state, report?.left);
   */
  listClusters(request?: { readonly localOnly?: boolean | undefined }, options?: CallOptions): Promise<FleetState>;
  /**
   * Makes a fleet of clusters, which a proxy does by itself at its first start. It adds nothing to a fleet that exists.
   *
   * @example
   * await client.foundFleet({ clusters: [{ addresses: ['north:26500'] }, { addresses: ['south:26500'] }] });
   */
  foundFleet(request: { readonly clusters: readonly AddClusterRequest[] }, options?: RiskyChangeOptions): Promise<void>;
  /**
   * Adds a cluster, or replaces the addresses and the site of one in the list. It waits up to 10 s until the cluster has
   * all deployments; one that is still `joining` then becomes active by itself.
   *
   * @example
   * const { clusterId } = await client.addCluster({ addresses: ['new-0:26500', 'new-1:26500'], site: 'south' });
   */
  addCluster(request: AddClusterRequest, options?: RiskyChangeOptions): Promise<Pick<FleetCluster, 'clusterId' | 'state' | 'foreign'>>;
  /**
   * Changes the share of new instances that a cluster gets. With 0 it still gets the instances whose ids are routed to it.
   *
   * @example
   * await client.setClusterWeight({ clusterId: 1, weight: 300 });
   */
  setClusterWeight(request: ClusterRequest & { readonly weight: number }, options?: RiskyChangeOptions): Promise<void>;
  /**
   * Stops new instances in a cluster. Running ones go on; `listClusters` says what is left.
   *
   * @example
   * await client.drainCluster({ clusterId: 0 });
   */
  drainCluster(request: ClusterRequest, options?: CallOptions): Promise<void>;
  /**
   * Ends a drain, takes a lost cluster back, or accepts one that was restored from a backup.
   *
   * @example
   * await client.activateCluster({ clusterId: 0 });
   */
  activateCluster(request: ClusterRequest, options?: CallOptions): Promise<void>;
  /**
   * Takes a drained or lost cluster out of the list. A foreign one cannot say what it has left, so it needs `confirmEmpty`.
   *
   * @example
   * await client.removeCluster({ clusterId: 0 });
   */
  removeCluster(request: ClusterRequest & { readonly confirmEmpty?: boolean | undefined }, options?: CallOptions): Promise<void>;
  /**
   * Stops waiting for a cluster. The request, business and message ids that it holds can then be used a second time.
   * FAILED_PRECONDITION for a cluster with an archive, which a promotion or a restore could bring back, unless you pass `abandonArchive`.
   *
   * @example
   * await client.declareClusterLost({ clusterId: 1 }, { onWarning: console.warn });
   */
  declareClusterLost(
    request: ClusterRequest & { readonly abandonArchive?: boolean | undefined },
    options?: RiskyChangeOptions,
  ): Promise<void>;
  /**
   * Makes a cluster the home while the present one does not answer. Deployments that the new home lacks are deleted
   * everywhere, and version numbers skip 1,000. With `alone`, sent to the cluster itself, a removed cluster or a restored
   * copy becomes the only cluster of a new fleet.
   *
   * @example
   * await client.forceHome({ clusterId: 1 });
   */
  forceHome(request: ClusterRequest & { readonly alone?: boolean | undefined }, options?: RiskyChangeOptions): Promise<void>;
}

export function createFleetCommands(transport: Transport): FleetCommands {
  const change =
    (method: 'drainCluster' | 'activateCluster') =>
    async ({ clusterId }: ClusterRequest, options?: CallOptions): Promise<void> => {
      await transport.unary(FleetService[method], { clusterId: checkedId(clusterId) }, CHANGE, options);
    };
  return {
    async listClusters(request, options) {
      const localOnly = request?.localOnly === true;
      return fleetFromWire(await transport.unary(FleetService.listClusters, { localOnly }, { idempotent: true }, options));
    },
    async foundFleet({ clusters }, options) {
      if (!Array.isArray(clusters)) throw invalidArgument('Expected clusters to be a list');
      warn(await transport.unary(FleetService.foundFleet, { clusters: clusters.map(specToWire) }, CHANGE, options), options);
    },
    async addCluster(request, options) {
      const answer = await transport.unary(FleetService.addCluster, { cluster: specToWire(request) }, CHANGE, options);
      warn(answer, options);
      const { list, clusterId } = answer;
      const entry = list?.clusters.find(({ id }) => id === clusterId);
      return { clusterId, state: entry === undefined ? 'joining' : stateOf(entry), foreign: entry?.foreign ?? false };
    },
    async setClusterWeight({ clusterId, weight }, options) {
      const request = { clusterId: checkedId(clusterId), weight: upTo(WEIGHT_MAX, 'weight', weight) };
      warn(await transport.unary(FleetService.setClusterWeight, request, CHANGE, options), options);
    },
    async removeCluster({ clusterId, confirmEmpty = false }, options) {
      await transport.unary(FleetService.removeCluster, { clusterId: checkedId(clusterId), confirmEmpty }, CHANGE, options);
    },
    drainCluster: change('drainCluster'),
    activateCluster: change('activateCluster'),
    async declareClusterLost({ clusterId, abandonArchive }, options) {
      const request = { clusterId: checkedId(clusterId), abandonArchive };
      warn(await transport.unary(FleetService.declareClusterLost, request, CHANGE, options), options);
    },
    async forceHome({ clusterId, alone }, options) {
      warn(await transport.unary(FleetService.forceHome, { clusterId: checkedId(clusterId), alone }, CHANGE, options), options);
    },
  };
}

function warn({ warning }: { readonly warning?: string | undefined }, options: RiskyChangeOptions | undefined): void {
  if (warning !== undefined) options?.onWarning?.(warning);
}

function upTo(max: number, name: string, value: number): number {
  if (Number.isInteger(value) && value >= 0 && value <= max) return value;
  throw invalidArgument(`Expected ${name} to be a whole number from 0 to ${max}, but it is ${value}`);
}

function checkedId(clusterId: number): number {
  return upTo(CLUSTER_ID_MAX, 'the id of a cluster', clusterId);
}

function specToWire({ addresses, site = '', weight, foreign = false, foreignId }: AddClusterRequest) {
  if (!Array.isArray(addresses)) throw invalidArgument('Expected addresses to be a list of host:port');
  return {
    addresses: [...addresses] as string[],
    site,
    weight: weight === undefined ? undefined : upTo(WEIGHT_MAX, 'weight', weight),
    foreign,
    foreignId: foreignId === undefined ? undefined : checkedId(foreignId),
  };
}

function stateOf({ state }: ClusterEntry): FleetCluster['state'] {
  if (state === ClusterState.CLUSTER_STATE_JOINING) return 'joining';
  if (state === ClusterState.CLUSTER_STATE_ACTIVE) return 'active';
  return state === ClusterState.CLUSTER_STATE_LOST ? 'lost' : 'draining';
}

function fleetFromWire({ list, reports, health, fromProxy }: ListClustersResponse): FleetState {
  const others = reports.flatMap(({ problems }) => problems);
  const clusters = (list?.clusters ?? []).map((entry): FleetCluster => {
    const isOwn = ({ clusterId }: ClusterRequest): boolean => clusterId === entry.id;
    const [seen, report] = [health.find(isOwn), reports.find(isOwn)];
    // Skip what other clusters say about an unreachable one, because its own health entry already reports that.
    const told = others.filter((problem) => isOwn(problem) && (seen?.reachable !== false || problem.reason === 'SCHEDULES_ABSENT'));
    return {
      clusterId: entry.id,
      addresses: entry.addresses,
      site: entry.site,
      weight: entry.weight,
      state: stateOf(entry),
      foreign: entry.foreign,
      reachable: seen?.reachable,
      problems: [...new Set([seen?.problem ?? '', ...told.map((problem) => problem.text)])].filter(Boolean),
      share: seen?.share,
      report: report && reportFromWire(report, reports),
    };
  });
  return { fromProxy, homeId: list?.homeId, clusters };
}

function reportFromWire(report: ClusterReport, all: readonly ClusterReport[]): FleetClusterReport {
  const { level, partitionCount, silentPartitions, instancesPerSecond, backlog, left } = report;
  return {
    level,
    partitionCount,
    silentPartitions,
    behind: all.some(({ revision }) => revision > report.revision),
    instancesPerSecond,
    backlog: Number(backlog),
    utilization: report.utilization ?? { cpu: 0, memory: 0, disk: 0 },
    left: {
      instances: Number(left?.instances ?? 0),
      messages: Number(left?.messages ?? 0),
      ids: Number(left?.ids ?? 0),
      deliveries: Number(left?.deliveries ?? 0),
      batchOperations: Number(left?.batchOperations ?? 0),
      startTimers: Number(left?.startTimers ?? 0),
    },
  };
}
