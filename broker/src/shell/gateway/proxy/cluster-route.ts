/**
 * One cluster behind a proxy: its entry in the fleet's list, the connection to it, its health, and its counters. A cluster that answers
 * counts as down if its identity or its timeline (which each restore changes) is not the one in the list.
 */

import type { ClusterReport } from '@millrace/proto/v1/fleet';
import type { FleetEntry, FleetList } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Random } from '../../platform/random.ts';
import type { Timers } from '../../platform/timers.ts';
import type { Channel, OpenChannel } from '../fleet/channel.ts';
import { type DefinitionKeys, definitionKeysOf } from '../fleet/definition-keys.ts';
import { FORMER_TIMELINE, isPausedProblem, replacementOf } from '../fleet/remedies.ts';
import type { CommandRpc } from '../service/context/command-rpc.ts';
import { MethodMetrics } from '../service/context/gateway-metrics.ts';
import type { Answered, ForwardOptions } from '../service/context/submit.ts';
import type { Refusal } from '../service/requests/refusal.ts';
import type { ClusterBackend } from './cluster-backend.ts';
import { HealthJudge } from './cluster-health.ts';
import type { ClusterHealth, ProxiedCluster } from './clusters.ts';
import { CommandWatch, isPrompt, type StallChange } from './command-watch.ts';
import { ForeignBackend } from './foreign/foreign-backend.ts';
import { OwnBackend } from './own-backend.ts';
import { type Candidate, RAMP_MS } from './shares.ts';

/** What all parts of a proxy are built from. */
export interface ProxyParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly log: Logger;
  readonly openChannel: OpenChannel;
  /** The site of this proxy. */
  readonly site: string | undefined;
  /** A cluster that has not answered for this time gets no calls, ms. */
  readonly silenceMs: number;
}

export class ClusterRoute implements ProxiedCluster {
  readonly id: number;
  readonly definitionKeys: DefinitionKeys;
  /** The commands that were sent, by status and latency. */
  readonly calls: MethodMetrics;
  /** Commands that failed over to another cluster, and the number of times that this cluster has stopped being up. */
  readonly counts = { failOvers: 0, outages: 0 };
  entry: FleetEntry;
  channel: Channel;
  report: ClusterReport | undefined;
  /** Whether it may have missed suspensions and limits. An outage sets it. */
  mustCatchUp = false;
  readonly #parts: ProxyParts;
  readonly #changed: () => void;
  readonly #judge: HealthJudge;
  readonly #watch: CommandWatch;
  #backend: ClusterBackend;
  #lastHealth: ClusterHealth | undefined;
  /** Why what answers at the addresses is not the cluster of the list. */
  #mismatch: string | undefined;
  /** When it was ready again after an outage. Its share of new work grows from then on. Infinity: it may still lack deployments. */
  #returnedMs = Number.NEGATIVE_INFINITY;
  /** By the id of each cluster that lacks this one's message subscriptions: since when this one has reported that. */
  #uninformedSinceMs = new Map<number, number>();
  #homeId: number;
  /**
   * The highest timeline that any list has named for this identity. After a forced change of the home cluster, the list may name a lower
   * one.
   */
  #timeline: number;
  /** The identity that the list named when the report was asked for. */
  #askedIdentity = '';
  #isClosed = false;

  /** `changed` is called when its health has changed. */
  constructor(entry: FleetEntry, { keyClusterId, homeId }: FleetList, parts: ProxyParts, changed: () => void) {
    this.id = entry.id;
    this.#homeId = homeId;
    this.#timeline = entry.timeline;
    this.entry = entry;
    this.definitionKeys = definitionKeysOf(entry.id, keyClusterId);
    this.calls = new MethodMetrics(String(entry.id));
    this.#parts = parts;
    this.#changed = changed;
    this.#judge = new HealthJudge(parts.clock, parts.silenceMs, {
      probe: () => this.#backend.probe(),
      reset: (reason) => this.channel.reset(reason),
      changed: () => this.#healthChanged(),
      hasOtherAddress: () => this.entry.addresses.length > 1,
    });
    this.#watch = new CommandWatch(parts.silenceMs);
    this.channel = parts.openChannel(entry.addresses);
    this.#backend = this.#openBackend();
  }

  get health(): ClusterHealth {
    return this.#mismatch === undefined ? this.#judge.health : 'down';
  }

  /** Why it is not up. Empty if it is. */
  get reason(): string {
    return this.#mismatch ?? this.#judge.reason;
  }

  /** Why it gets new work only if no other cluster can, although it is up. Empty if nothing is wrong with it. */
  get weakness(): string {
    if (this.health !== 'up') return '';
    if (this.#judge.isLeaderless) return 'none of its partitions has a leader';
    const unfit = this.report?.problems.find((problem) => isPausedProblem(problem) || problem.reason === 'OTHER_SETTINGS');
    if (unfit !== undefined) return unfit.text;
    return this.#watch.isStalled ? `it answers heartbeats, but commands have waited for over ${this.#parts.silenceMs} ms` : '';
  }

  get hasLeaders(): boolean {
    return this.health === 'up' && !this.#judge.isLeaderless;
  }

  get sendsJobs(): boolean {
    return this.health === 'up' && !this.mustCatchUp;
  }

  get isHung(): boolean {
    return this.#watch.isHung;
  }

  /** Whether it answers probes, even if it gets no calls. */
  get isAnswering(): boolean {
    return this.#judge.health === 'up';
  }

  get foreignJobs(): ProxiedCluster['foreignJobs'] {
    return this.#backend.foreignJobs;
  }

  get isJudged(): boolean {
    return this.#judge.isJudged;
  }

  get unavailable(): Refusal | undefined {
    if (this.health === 'up') return undefined;
    return { code: status.UNAVAILABLE, problem: `cluster ${this.id} is unavailable: ${this.reason}`, isUnwritten: true };
  }

  /** Undefined: it gets no new work. */
  get candidate(): Candidate | undefined {
    const { state, weight, site } = this.entry;
    if (state !== 'active' || (this.health !== 'up' && !this.#isConnecting)) return undefined;
    const ramp = Math.max(0, Math.min(1, (this.#parts.clock.monotonicMs() - this.#returnedMs) / RAMP_MS));
    const isDoubtful = this.#isConnecting || this.weakness !== '' || this.#returnedMs === Number.POSITIVE_INFINITY;
    return { weight, isNear: site === this.#parts.site, ramp, isDoubtful };
  }

  forward<Request, Response>(
    rpc: CommandRpc<Request, Response>,
    request: Request,
    options: ForwardOptions,
    answered: Answered<Response>,
  ): void {
    const { unavailable } = this;
    if (unavailable !== undefined && !this.#isConnecting) return answered(unavailable, undefined);
    const { clock } = this.#parts;
    const startedMs = clock.monotonicMs();
    const cohort = isPrompt(rpc, request) ? this.#watch.sent() : undefined;
    this.#backend.forward(rpc, request, options, (result, written) => {
      const code = isProblem<Refusal>(result) ? result.code : status.OK;
      if (cohort !== undefined) this.#watch.answered(cohort, code);
      this.calls.ended(code, clock.monotonicMs() - startedMs);
      answered(result, written);
    });
  }

  tick(): void {
    this.#judge.tick();
    const change = this.#watch.tick();
    if (change !== undefined && this.health === 'up') this.#stallChanged(change);
  }

  /** Takes the entry of a newer list. */
  update(entry: FleetEntry, { homeId }: FleetList): void {
    this.#homeId = homeId;
    const isMoved = entry.addresses.join() !== this.entry.addresses.join();
    this.#timeline = Math.max(entry.timeline, entry.identity === this.entry.identity ? this.#timeline : 0);
    this.entry = entry;
    this.#compare();
    if (!isMoved) return;
    const [channel, backend] = [this.channel, this.#backend];
    this.channel = this.#parts.openChannel(entry.addresses);
    this.#backend = this.#openBackend();
    this.#backend.probe();
    backend.refuseWaiting({ code: status.UNAVAILABLE, problem: `the addresses of cluster ${this.id} have changed`, isUnwritten: true });
    backend.retire(() => channel.close());
  }

  /**
   * Takes a report. `revision`: the highest deployment revision that any cluster has reported. `asked`: the entry when the query was sent.
   */
  reported(report: ClusterReport, revision: bigint, asked: FleetEntry): void {
    this.#askedIdentity = asked.identity;
    this.report = report;
    const nowMs = this.#parts.clock.monotonicMs();
    this.#uninformedSinceMs = new Map(report.uninformedClusters.map((id) => [id, this.#uninformedSinceMs.get(id) ?? nowMs]));
    this.#compare();
    if (this.#returnedMs === Number.POSITIVE_INFINITY && report.revision >= revision) this.#returnedMs = nowMs;
  }

  uninformedMs(clusterId: number): number | undefined {
    const sinceMs = this.#uninformedSinceMs.get(clusterId);
    return sinceMs === undefined ? undefined : this.#parts.clock.monotonicMs() - sinceMs;
  }

  /** Closes the connection when the open commands are answered, or at once. */
  close(when: 'answered' | 'now'): void {
    this.#isClosed = true;
    this.#judge.failed('the proxy has no connection to it any more');
    const { channel } = this;
    this.#backend.retire(() => channel.close());
    if (when === 'now') channel.close();
  }

  /** A cluster that is new in the list has not had the time to answer. Its commands wait for the first probe. */
  get #isConnecting(): boolean {
    return !this.isJudged && !this.entry.isForeign;
  }

  #openBackend(): ClusterBackend {
    if (this.entry.isForeign) return new ForeignBackend(this, this.#judge, this.#parts);
    return new OwnBackend(this.id, this.channel, this.definitionKeys, this.#judge);
  }

  #compare(): void {
    const mismatch =
      this.entry.timeline < this.#timeline
        ? FORMER_TIMELINE
        : this.report && mismatchOf(this.entry, this.report, this.#homeId, this.#askedIdentity);
    if (mismatch === this.#mismatch) return;
    this.#mismatch = mismatch;
    this.#healthChanged();
  }

  #healthChanged(): void {
    const { health, unavailable } = this;
    if (!this.#isClosed) {
      this.#note(this.#lastHealth, health);
      this.#lastHealth = health;
      this.#changed();
    }
    if (unavailable !== undefined) this.#backend.refuseWaiting(unavailable);
  }

  /** If the overdue commands have expired, only new work can show whether the stall is over, so the cluster begins with a small share. */
  #stallChanged(change: StallChange): void {
    const { log, clock } = this.#parts;
    if (change === 'stalled') log.warn({ cluster: this.id, reason: this.weakness }, 'a cluster is stalled, and new work avoids it');
    else log.info({ cluster: this.id }, 'a stalled cluster gets new work again');
    if (change === 'expired') this.#returnedMs = Math.max(this.#returnedMs, clock.monotonicMs());
  }

  #note(before: ClusterHealth | undefined, health: ClusterHealth): void {
    const cluster = this.id;
    const { log, clock } = this.#parts;
    if (health === 'up' && before !== 'up' && before !== undefined) {
      this.#returnedMs = this.entry.isForeign ? clock.monotonicMs() : Number.POSITIVE_INFINITY;
      log.info({ cluster }, 'a cluster answers again; its share of new work grows');
    } else if (health !== 'up' && (before === 'up' || before === undefined)) {
      this.counts.outages++;
      this.mustCatchUp = !this.entry.isForeign;
      log.warn({ cluster, reason: this.reason }, 'a cluster is unavailable, and gets only probes');
    }
  }
}

function mismatchOf(
  { id, identity, timeline }: FleetEntry,
  report: ClusterReport,
  homeId: number,
  askedIdentity: string,
): string | undefined {
  if (identity === '') return undefined;
  // A report from before the cluster joined says nothing about its data.
  if (report.identity !== identity && askedIdentity !== identity) return 'it has not reported since it joined, and is asked again';
  if (report.identity !== identity)
    return `its addresses lead to other data than the list names. If its data is gone, run ${replacementOf(id, homeId)}`;
  if (Number(report.timeline) < timeline) return FORMER_TIMELINE;
  if (Number(report.timeline) !== timeline)
    return `it was restored from a backup: accept that with \`millrace clusters activate ${id}\`. If it is the home, first run \`millrace clusters force-home ID\` with the cluster that has the newest deployments`;
  return undefined;
}
