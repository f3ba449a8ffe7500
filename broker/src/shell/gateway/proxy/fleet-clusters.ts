/**
 * Keeps the {@link Clusters} of a proxy up to date: takes the newest list of clusters, probes each cluster, and divides new work among
 * them. The *home* is the cluster that changes the list and takes deployments, which it counts in a *revision*. A *foreign* cluster speaks
 * only Zeebe's protocol.
 */
import { FleetService } from '@millrace/proto/v1/fleet';
import { REPORT_INTERVAL_MS } from '../../../core/engine/fleet/report.ts';
import { CLUSTERS_MAX, type FleetList, isNewerList } from '../../../core/protocol/fleet-list.ts';
import { PARTITIONS_PER_CLUSTER, partitionOfKey } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import type { Cancel } from '../../platform/timers.ts';
import type { CallFailure } from '../fleet/channel.ts';
import { listOfMessage } from '../fleet/fleet-list.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { catchUp } from './catch-up.ts';
import { PROBE_MS } from './cluster-health.ts';
import { ClusterRoute, type ProxyParts } from './cluster-route.ts';
import type { Clusters, ProxiedCluster } from './clusters.ts';
import { REPORT_TIMEOUT_MS, type Seed, type SeedProblem, Seeds } from './seeds.ts';
import { Rotation, sharesOf } from './shares.ts';

/** The clusters are asked for their list and report with every so many probes. */
const PROBES_PER_REPORT = REPORT_INTERVAL_MS / PROBE_MS;
/**
 * New work of one round of the event loop goes to one cluster, because each part of a split batch costs a write and a commit. Such a series
 * is limited to the cluster's share of a *cycle*: the commands of the last `CYCLE_MS` milliseconds, and at most `CYCLE_MAX`. So light
 * traffic alternates between clusters, and a burst is still divided.
 */
const CYCLE_MS = 100;
const CYCLE_MAX = 256;

export class FleetClusters implements Clusters {
  list: FleetList | undefined;
  all: readonly ClusterRoute[] = [];
  /** Why there is no list. Undefined until the addresses have been asked. */
  seedProblem: SeedProblem | undefined;
  readonly #parts: ProxyParts;
  readonly #seeds: Seeds;
  readonly #listeners = new Set<() => void>();
  /** Of all clusters, and of those that are not foreign. */
  readonly #rotations = { any: new Rotation<ClusterRoute>(), own: new Rotation<ClusterRoute>() };
  /** The open query to each cluster, and the one that follows it. */
  readonly #asking = new Map<ClusterRoute, { readonly now: Promise<boolean>; next?: Promise<boolean> }>();
  /** Clusters that have left the list, and may still have open commands. */
  readonly #removed = new Set<ClusterRoute>();
  readonly #catchingUp = new Set<ClusterRoute>();
  readonly #otherFleets = new Set<string>();
  /** The number of picks since the last tick, and the length of the cycle that follows from the picks of the tick before. */
  #picks = 0;
  #cycle = 0;
  #isInRound = false;
  #isSeeking = false;
  #ticks = 0;
  #cancelTick: Cancel | undefined;

  constructor(seeds: readonly Seed[], parts: ProxyParts) {
    this.#parts = parts;
    this.#seeds = new Seeds(seeds, parts.openChannel);
    this.#tick();
  }

  home(): ClusterRoute | Refusal {
    return this.ofId(this.list?.homeId ?? 0);
  }

  ofId(id: number): ClusterRoute | Refusal {
    for (const cluster of this.all) if (cluster.id === id) return cluster;
    return this.list === undefined ? this.noneAvailable() : refuse(status.NOT_FOUND, `the fleet has no cluster ${id}`);
  }

  ofKey(key: bigint): ClusterRoute | Refusal {
    const partition = partitionOfKey(key);
    const id = Math.floor(partition / PARTITIONS_PER_CLUSTER);
    // A number that is no key gets the answer that one cluster would give.
    if (partition <= 0 || id >= CLUSTERS_MAX) return this.home();
    const cluster = this.ofId(id);
    if (!isProblem<Refusal>(cluster) || this.list === undefined) return cluster;
    return refuse(status.NOT_FOUND, `the key ${key} is of cluster ${id}, which is not in the fleet`);
  }

  async lookUp(find: () => ProxiedCluster | Refusal): Promise<ProxiedCluster | Refusal> {
    const known = find();
    if (!isProblem<Refusal>(known)) return known;
    const asked = this.all;
    const hasSentList = await Promise.all(asked.map((cluster) => this.#askAnew(cluster)));
    const found = find();
    if (!isProblem<Refusal>(found) || found.code !== status.NOT_FOUND) return found;
    // The home is not enough, because another cluster may have been forced to replace it.
    const mayBeHome = this.all.filter(({ entry }) => !entry.isForeign && (entry.state === 'active' || entry.state === 'draining'));
    const silent = mayBeHome.find((cluster) => hasSentList[asked.indexOf(cluster)] !== true);
    if (silent === undefined) return found;
    const doubt = `as far as this proxy knows: cluster ${silent.id} does not answer, and may have a newer list; repeat the call`;
    return { ...refuse(status.UNAVAILABLE, `${found.problem} ${doubt}`), isUnwritten: true };
  }

  pick(tried: readonly ProxiedCluster[] = [], mayBeForeign = false): ClusterRoute | undefined {
    if (tried.length === 0) return this.#next(this.#rotations[mayBeForeign ? 'any' : 'own']);
    const shares = this.#shares((cluster) => !tried.includes(cluster) && (mayBeForeign || !cluster.entry.isForeign));
    let left = this.#parts.random.fraction();
    return (shares.find(([, share]) => (left -= share) < 0) ?? shares.at(-1))?.[0];
  }

  noneAvailable(): Refusal {
    const reasons = this.all.map(
      ({ id, entry, reason }) => `cluster ${id}: ${entry.state === 'active' ? reason || 'it is foreign' : `it is ${entry.state}`}`,
    );
    const problem =
      this.list === undefined
        ? `the proxy does not know its clusters yet: ${this.seedProblem?.problem ?? 'it is asking them'}`
        : `no cluster takes new work (${reasons.join('; ')})`;
    return { ...refuse(status.UNAVAILABLE, problem), isUnwritten: true };
  }

  /** From 0 to 1: the part of the new instances that a cluster gets. */
  shareOf(cluster: ClusterRoute): number {
    return this.#rotations.any.shareOf(cluster);
  }

  async refresh(isAsked: (cluster: ProxiedCluster) => boolean = () => true): Promise<void> {
    await Promise.all(this.all.filter(isAsked).map((cluster) => this.#askAnew(cluster)));
  }

  onChange(changed: () => void): Cancel {
    this.#listeners.add(changed);
    return () => void this.#listeners.delete(changed);
  }

  /** Takes a list if it is newer. `source` names where it is from. */
  adopt(list: FleetList, source: string): void {
    if (this.#cancelTick === undefined) return;
    if (this.list !== undefined && list.fleetId !== this.list.fleetId) return this.#warnOfFleet(list, source);
    if (!isNewerList(list, this.list)) return;
    const before = this.all;
    // A forced home counts its revisions anew.
    if (list.epoch !== this.list?.epoch || list.forcedBy !== this.list.forcedBy) for (const cluster of before) cluster.report = undefined;
    this.list = list;
    this.seedProblem = undefined;
    this.all = list.clusters.map((entry) => {
      const known = before.find(({ id, entry: { isForeign } }) => id === entry.id && isForeign === entry.isForeign);
      const cluster: ClusterRoute = known ?? new ClusterRoute(entry, list, this.#parts, () => this.#healthChanged(cluster));
      // A cluster that joins later need not catch up, because it gets suspensions and job limits before it gets instances.
      if (before.length === 0) cluster.mustCatchUp = !entry.isForeign;
      if (known === undefined) cluster.tick();
      else known.update(entry, list);
      return cluster;
    });
    for (const cluster of before) if (!this.all.includes(cluster)) this.#remove(cluster);
    const clusters = list.clusters.map(({ id, state }) => `${id} ${state}`).join(', ');
    this.#parts.log.info({ version: list.version, home: list.homeId, clusters }, 'the list of clusters is in use');
    this.#changed();
  }

  close(): void {
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    this.#seeds.close();
    for (const cluster of [...this.all, ...this.#removed]) cluster.close('now');
  }

  #next(rotation: Rotation<ClusterRoute>): ClusterRoute | undefined {
    this.#picks++;
    if (!this.#isInRound) atEndOfRound(this.#endRuns);
    this.#isInRound = true;
    return rotation.next(this.#cycle);
  }

  readonly #endRuns = (): void => {
    this.#isInRound = false;
    this.#rotations.any.endRun();
    this.#rotations.own.endRun();
  };

  #remove(cluster: ClusterRoute): void {
    cluster.close('answered');
    this.#removed.add(cluster);
    this.#parts.timers.schedule(REPORT_TIMEOUT_MS, () => {
      this.#removed.delete(cluster);
      cluster.close('now');
    });
  }

  #tick(): void {
    this.#cancelTick = this.#parts.timers.schedule(PROBE_MS, () => this.#tick());
    this.#cycle = Math.min((this.#picks * CYCLE_MS) / PROBE_MS, CYCLE_MAX);
    this.#picks = 0;
    for (const cluster of this.all) cluster.tick();
    this.#divide();
    if (this.#ticks++ % PROBES_PER_REPORT !== 0) return;
    for (const cluster of this.all) void this.#ask(cluster);
    // Without a source of lists, `--clusters` is asked again: the listed addresses may all be outdated, and a lost cluster's list may be,
    // too.
    const hasSource = this.all.some(({ isAnswering, entry }) => isAnswering && !entry.isForeign && entry.state !== 'lost');
    if (!this.#isSeeking && !hasSource) void this.#seek();
  }

  async #seek(): Promise<void> {
    this.#isSeeking = true;
    const isFirst = this.list === undefined;
    const asked = await this.#seeds.ask((list, seed) => this.adopt(list, seed.addresses.join('+')));
    const founded = this.list === undefined && this.#cancelTick !== undefined ? await this.#seeds.found(asked) : undefined;
    this.#isSeeking = false;
    if (isProblem<SeedProblem>(founded)) {
      if (founded.problem !== this.seedProblem?.problem)
        this.#parts.log.warn({ reason: founded.problem }, 'the proxy has no list of clusters');
      this.seedProblem = founded;
      return this.#changed();
    }
    if (founded !== undefined) this.adopt(founded, '--clusters');
    // A cluster of `--clusters` that is not in the fleet may have been removed on purpose, so it gets a warning and is not added.
    if (isFirst)
      for (const { addresses, answer } of asked)
        if (
          !isProblem(answer) &&
          answer.list === undefined &&
          this.all.every(({ entry }) => !entry.addresses.some((one) => addresses.includes(one)))
        )
          this.#parts.log.warn({ addresses }, 'a cluster of --clusters is not in the fleet: add it with `millrace clusters add ADDRESS`');
    this.#seeds.rest();
  }

  /**
   * Asks with a query that starts after this call, because an answer that is already on its way may be older than what the caller knows.
   */
  #askAnew(cluster: ClusterRoute): Promise<boolean> {
    const open = this.#asking.get(cluster);
    if (open === undefined) return this.#ask(cluster);
    open.next ??= open.now.then(() => this.#ask(cluster));
    return open.next;
  }

  /** Resolves with whether the cluster has sent a list of this fleet. */
  #ask(cluster: ClusterRoute): Promise<boolean> {
    if (!cluster.isAnswering || cluster.entry.isForeign) return Promise.resolve(false);
    const open = this.#asking.get(cluster);
    if (open !== undefined) return open.now;
    const { entry } = cluster;
    const now = cluster.channel.call(FleetService.listClusters, { localOnly: true }, { timeoutMs: REPORT_TIMEOUT_MS }).then((answer) => {
      this.#asking.delete(cluster);
      if (isProblem<CallFailure>(answer)) return false;
      const list = answer.list && listOfMessage(answer.list);
      if (list !== undefined) this.adopt(list, `cluster ${cluster.id}`);
      // The revision of a cluster that has not learned of a forced home cannot be compared.
      const isStale = list !== undefined && (list.epoch !== this.list?.epoch || list.forcedBy !== this.list.forcedBy);
      const revision = this.all.reduce(
        (newest, { report }) => (report !== undefined && report.revision > newest ? report.revision : newest),
        0n,
      );
      if (answer.reports[0] !== undefined)
        cluster.reported(isStale ? { ...answer.reports[0], revision: -1n } : answer.reports[0], revision, entry);
      return list !== undefined && list.fleetId === this.list?.fleetId;
    });
    this.#asking.set(cluster, { now });
    return now;
  }

  #warnOfFleet({ fleetId }: FleetList, source: string): void {
    if (this.#otherFleets.has(fleetId) || this.#otherFleets.size >= CLUSTERS_MAX) return;
    this.#otherFleets.add(fleetId);
    this.#parts.log.error({ source, fleetId }, 'a cluster belongs to another fleet, and its list is ignored: check --clusters');
  }

  #healthChanged(cluster: ClusterRoute): void {
    void this.#ask(cluster);
    void this.#catchUp(cluster);
    this.#changed();
  }

  async #catchUp(cluster: ClusterRoute): Promise<void> {
    if (this.#catchingUp.has(cluster)) return;
    this.#catchingUp.add(cluster);
    while (cluster.mustCatchUp && cluster.hasLeaders) {
      if (!(await catchUp(cluster, this, this.#parts))) continue;
      cluster.mustCatchUp = false;
      this.#changed();
    }
    this.#catchingUp.delete(cluster);
  }

  #changed(): void {
    this.#divide();
    for (const listener of [...this.#listeners]) listener();
  }

  #divide(): void {
    this.#rotations.any.update(this.#shares(() => true));
    this.#rotations.own.update(this.#shares(({ entry }) => !entry.isForeign));
  }

  #shares(counts: (cluster: ClusterRoute) => boolean): (readonly [ClusterRoute, number])[] {
    const open = this.all.filter((cluster) => counts(cluster) && cluster.candidate !== undefined);
    const shares = sharesOf(open.flatMap(({ candidate }) => candidate ?? []));
    return open.map((cluster, index) => [cluster, shares[index] ?? 0]);
  }
}
