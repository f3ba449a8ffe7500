/**
 * Runs a fleet with clients, workers, an operator and faults under virtual time. After the faults all work must end, no
 * cluster may starve, a drain must end, and nothing may be left.
 */

import { createHash } from 'node:crypto';
import { type ActivatedJob } from '@millrace/proto/gateway';
import { type ClusterEntry, ClusterState, FleetService, type ListClustersResponse } from '@millrace/proto/v1/fleet';
import { clusterOfKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { failureOf } from '../broken-promise.ts';
import { Clients } from './clients.ts';
import { Excuses, type Period } from './excuses.ts';
import { Faults } from './faults.ts';
import { differentDefinitions, type Evidence, leftOver, runningInstance, safetyViolation, unfinishedWork } from './invariants.ts';
import { drawKnobs, type Knobs } from './knobs.ts';
import { Logs } from './logs.ts';
import { Mistakes } from './mistakes.ts';
import { QUEUED_TYPE, ROAM_MODEL } from './models.ts';
import type { MoveLog } from './move-log.ts';
import { Mover } from './mover.ts';
import { Operator } from './operator.ts';
import { dyingPeriods, endOrphanedLeases } from './orphaned-leases.ts';
import { Roamers } from './roamers.ts';
import { type SimCluster, SimFleet } from './sim-fleet.ts';
import { WORKER_KINDS, Workers } from './workers.ts';

/** Virtual time with faults, and longest time between two draws, in milliseconds. */
const FAULTS_MS = 8_000;
const STEP_MS_MAX = 200;
/** Longest wait for something that must happen in a healed fleet, in milliseconds. Repeats between clusters take up to 30 s. */
const WAIT_MS_MAX = 90_000;
/** Time between two looks, in milliseconds. It doubles. */
const LOOK_MS_MIN = 50;
const LOOK_MS_MAX = 1_000;
/** Longer than any message and any request id lives, in milliseconds. */
const EXPIRY_MS = 2 * 3_600_000;
/** Jobs that a worker may take, for each cluster, before each must have had its turn. */
const TURNS_MAX = 3;
/** Instances of a healed fleet that get a message right after their create. */
const NEXT_MESSAGES = 4;

export interface FleetOutcome extends Readonly<MoveLog['counts']> {
  /** The broken invariant, as "name: what was seen"; empty if there is none. */
  readonly failure: string;
  readonly virtualMs: number;
  readonly calls: number;
  readonly instances: number;
  readonly faults: number;
  readonly changes: number;
  /** The mistakes that were made, and the calls that each exemption has excused. */
  readonly marks: Readonly<Record<string, number>>;
  /** Of the whole story: the same seed gives the same. */
  readonly hash: string;
  readonly story: readonly string[];
}

export interface Actors {
  readonly fleet: SimFleet;
  readonly random: Random;
  readonly knobs: Knobs;
  readonly clients: Clients;
  readonly workers: Workers;
  readonly operator: Operator;
  readonly roamers: Roamers;
  readonly logs: Logs;
}

/** Adds a story of its own to a seed. It is created before any process starts. */
export interface Extension {
  /** Begins with the faults. */
  work(): Promise<void>;
  /** Is asked after the faults, until it returns no problem. */
  unfinished(): Problem;
  /** The fleet has healed, and no log was read yet. */
  beforeChecks(): Promise<void>;
  /** Those in which it may have lost something. */
  readonly periods: readonly Period[];
  /** Is asked before the usual checks. Throws at what must never happen. */
  judge(evidence: Evidence): void;
}

/** Equal seeds go the same way. `fixed`: what the seed does not draw. */
export function runSeed(seed: number, fixed: Partial<Knobs> = {}, extend?: (actors: Actors) => Extension): Promise<FleetOutcome> {
  return new World(seed, fixed, extend).run();
}

type Problem = string | undefined;

class World {
  readonly #random: Random;
  readonly #knobs: Knobs;
  readonly #fleet: SimFleet;
  readonly #clients: Clients;
  readonly #workers: Workers;
  readonly #operator: Operator;
  readonly #mover: Mover;
  readonly #roamers: Roamers;
  readonly #faults: Faults;
  readonly #mistakes: Mistakes;
  readonly #logs: Logs;
  readonly #excuses = new Excuses();
  readonly #extension: Extension | undefined;

  constructor(seed: number, fixed: Partial<Knobs>, extend: ((actors: Actors) => Extension) | undefined) {
    const random = createSeededRandom(seed);
    this.#random = random;
    this.#knobs = { ...drawKnobs(random), ...fixed };
    this.#fleet = new SimFleet(random, this.#knobs);
    this.#logs = new Logs(this.#fleet);
    this.#clients = new Clients(this.#fleet, random);
    this.#workers = new Workers(this.#fleet, random);
    this.#operator = new Operator(this.#fleet, random, this.#knobs);
    this.#mover = new Mover(this.#fleet, random, this.#knobs);
    this.#roamers = new Roamers(this.#fleet);
    const users = { clients: this.#clients, workers: this.#workers, operator: this.#operator, roamers: this.#roamers };
    this.#extension = extend?.({ fleet: this.#fleet, random, knobs: this.#knobs, logs: this.#logs, ...users });
    this.#faults = new Faults(this.#fleet, random, this.#knobs);
    this.#mistakes = new Mistakes(this.#fleet, random, this.#operator, this.#faults);
  }

  async run(): Promise<FleetOutcome> {
    const { scheduler, story } = this.#fleet;
    let failure = '';
    try {
      await this.#found();
      void this.#extension?.work();
      for (const mistake of this.#knobs.mistakes) void this.#mistakes.make(mistake);
      await this.#work();
      const members = await this.#heal();
      await this.#extension?.beforeChecks();
      await this.#finishWork();
      await this.#checkTurns(members);
      await this.#checkNextMessages();
      await this.#drainOne(members);
      this.#excuses.forgetCurable();
      await this.#holds(unfinishedWork);
    } catch (error) {
      failure = failureOf(error);
    }
    return {
      failure: story.find((line) => line.includes('FAULT')) ?? failure,
      virtualMs: scheduler.elapsedMs(),
      calls: this.#clients.asks.length,
      instances: this.#logs.instances.size,
      faults: this.#faults.count,
      changes: this.#operator.changes,
      ...this.#logs.moves.counts,
      marks: { ...this.#fleet.marks, ...this.#excuses.counts },
      hash: createHash('sha1').update(story.join()).digest('hex'),
      story: [JSON.stringify(this.#knobs), ...story],
    };
  }

  /** All proxies start at once, so they race to found the fleet. */
  async #found(): Promise<void> {
    const fleet = this.#fleet;
    for (const broker of fleet.brokers) broker.start();
    await this.#until(() => this.#unready(false));
    for (const proxy of fleet.proxies) proxy.start();
    await this.#until(() => this.#unready(true));
    await this.#until(async () => ((await this.#clients.deployModel()) ? undefined : 'no deployment: the first one fails'));
    await this.#until(async () => ((await this.#clients.deployPlain()) ? undefined : 'no deployment: the second one fails'));
    if (this.#knobs.moveRate > 0)
      await this.#until(async () => ((await this.#clients.deployModel(ROAM_MODEL)) ? undefined : 'no deployment: the third one fails'));
    const left = fleet.anyOf([undefined, ...WORKER_KINDS]);
    for (const kind of WORKER_KINDS) if (kind !== left) void this.#workers.start(kind);
  }

  async #work(): Promise<void> {
    const { scheduler } = this.#fleet;
    const { callRate, changeRate, moveRate, isMeetingsOnly } = this.#knobs;
    for (const endMs = scheduler.elapsedMs() + FAULTS_MS; scheduler.elapsedMs() < endMs; ) {
      const stepMs = Math.ceil(STEP_MS_MAX ** this.#random.fraction());
      this.#faults.draw(stepMs);
      if (this.#random.fraction() < (changeRate * stepMs) / 1000) void this.#change();
      for (const actor of [this.#mover, this.#roamers]) if (this.#random.fraction() < (moveRate * stepMs) / 1000) void actor.act();
      // Calls come in bursts, so that they meet each other and the faults.
      if (this.#random.fraction() < (callRate * stepMs) / 2000)
        for (let count = this.#random.integer(3); count >= 0; count--) this.#clients.act(isMeetingsOnly);
      await scheduler.runFor(stepMs);
    }
  }

  async #change(): Promise<void> {
    if (await this.#operator.act()) this.#clients.race();
  }

  /** Ends the faults, and takes lost clusters back. Resolves with the list when it is stable. */
  async #heal(): Promise<readonly ClusterEntry[]> {
    this.#fleet.tell('fault', 'ALL END');
    this.#faults.end();
    // A faster worker would take many jobs of a near cluster before a far one can answer.
    this.#workers.jobMs = this.#knobs.delayMsMax + this.#knobs.syncMsMax;
    await this.#until(() => (this.#mistakes.open > 0 ? 'no answer: a command of the operator is still open' : undefined));
    this.#operator.calmDown();
    await this.#until(() => this.#extension?.unfinished() ?? this.#unready(true));
    await this.#until(() =>
      this.#clients.open + this.#operator.open + this.#roamers.open > 0 ? 'no answer: a call is still open' : undefined,
    );
    let entries: readonly ClusterEntry[] = [];
    await this.#until(async () => {
      const answer = await this.#listClusters();
      if (isProblem(answer)) return `no list: ${answer.problem}`;
      entries = answer.list?.clusters ?? [];
      const stranger = entries.find(({ id }) => id >= this.#fleet.clusters.length);
      if (stranger !== undefined) throw new Error(`two time zones: the list has cluster ${stranger.id}`);
      const removed = [...this.#operator.givenUp].find((cluster) => !entries.some(({ id }) => id === cluster.id));
      if (removed !== undefined) return `list not settled: cluster ${removed.id} is out. ${await this.#operator.change('add', removed)}`;
      for (const { id, state } of entries)
        if (state === ClusterState.CLUSTER_STATE_LOST) await this.#operator.change('activate', this.#cluster(id));
      const isCurrent = (id: number): boolean =>
        answer.reports.some((one) => one.clusterId === id && one.listVersion === answer.list?.version);
      const isMember = (state: ClusterState): boolean =>
        state === ClusterState.CLUSTER_STATE_ACTIVE || state === ClusterState.CLUSTER_STATE_DRAINING;
      const late = entries.find(({ id, state }) => !isMember(state) || !isCurrent(id));
      const problems = answer.reports.flatMap((report) => report.problems.map(({ text }) => text));
      return (
        late && `list not settled: cluster ${late.id} is in state ${late.state}, or lacks version ${answer.list?.version}. ${problems}`
      );
    });
    return entries;
  }

  /** First without help: what was acknowledged must arrive. Then instances that nobody has sent anything get it. */
  async #finishWork(): Promise<void> {
    await this.#holds(async (evidence) => {
      await endOrphanedLeases(this.#fleet, evidence);
      return unfinishedWork(evidence);
    });
    await this.#holds(async (evidence) => {
      await endOrphanedLeases(this.#fleet, evidence);
      const open = [...this.#logs.instances.values()].filter(({ endedMs, job }) => endedMs === undefined && job === undefined);
      const messages = open.flatMap(({ processId, variables }) => (processId === 'wait' ? [variables.key ?? ''] : []));
      const signals = open.some(({ processId }) => processId === 'listen') ? [this.#clients.signal()] : [];
      const problem = runningInstance(evidence) ?? unfinishedWork(evidence);
      await Promise.all([...messages.map((key) => this.#clients.publish('paid', key, false)), ...signals]);
      if (problem !== undefined) await this.#fleet.pause(LOOK_MS_MAX);
      return problem;
    });
  }

  /** One cluster has many jobs, and the others have one. A worker that takes one at a time must soon get theirs. */
  async #checkTurns(members: readonly ClusterEntry[]): Promise<void> {
    const ids = members.flatMap(({ id, state }) => (state === ClusterState.CLUSTER_STATE_ACTIVE ? [id] : []));
    if (ids.length < 2) return;
    const turns = TURNS_MAX * ids.length;
    const places = [...Array<number>(turns).fill(this.#fleet.anyOf(ids)), ...ids];
    const pending = new Set(places.map((id, index) => `@${id}:${index}`));
    await this.#until(async () => {
      const create = async (requestId: string): Promise<void> => {
        if ((await this.#clients.create('queued', { requestId })).outcome === 'acknowledged') pending.delete(requestId);
      };
      await Promise.all([...pending].map(create));
      return pending.size === 0 ? undefined : `no creates: a healed fleet refuses ${[...pending]}`;
    });
    const served: number[] = [];
    const got = ({ key }: ActivatedJob): void => void served.push(clusterOfKey(key));
    const polls = async (): Promise<void> => {
      const proxy = this.#fleet.anyProxy();
      for (; served.length < places.length; await this.#fleet.pause(this.#workers.jobMs ?? 0))
        await this.#workers.poll(proxy, QUEUED_TYPE, 1, got);
    };
    void (this.#random.integer(2) === 0 ? polls() : this.#workers.credits(QUEUED_TYPE, 1, got));
    await this.#holds((evidence) => unfinishedWork(evidence) ?? runningInstance(evidence));
    const starved = ids.find((id) => served.indexOf(id) >= turns);
    if (starved !== undefined) throw new Error(`starves: cluster ${starved} waited while the worker got jobs of ${served.join(', ')}`);
  }

  /** No message may overtake the subscription of an instance that was confirmed before it. */
  async #checkNextMessages(): Promise<void> {
    await this.#until(async () => void (await Promise.all(Array.from({ length: NEXT_MESSAGES }, () => this.#clients.createAndPay()))));
    await this.#finishWork();
  }

  /** Time jumps, so that messages and ids expire. */
  async #drainOne(members: readonly ClusterEntry[]): Promise<void> {
    const fleet = this.#fleet;
    const active = members.filter(({ state }) => state === ClusterState.CLUSTER_STATE_ACTIVE);
    const removable = members.filter((entry) => active.some((other) => other !== entry));
    const leaving = removable.length === 0 ? undefined : this.#cluster(fleet.anyOf(removable).id);
    const step = (change: 'drain' | 'remove'): Promise<void> =>
      this.#until(async () => {
        const problem = leaving && (await this.#operator.change(change, leaving));
        return problem && `drain does not end: ${problem}`;
      });
    await step('drain');
    await this.#holds((evidence) => this.#stillUnderWay() ?? unfinishedWork(evidence));
    await this.#holds(async (evidence) => {
      const roamers = this.#logs.of('roam').map(({ key }) => this.#logs.moves.lastKey(key));
      const problem = leaving && (await this.#mover.empty(leaving, roamers));
      return problem === undefined ? unfinishedWork(evidence) : `drain does not end: ${problem}`;
    });
    await this.#until(() =>
      fleet.leaders.some((leader) => leader.state().moves.openCount > 0) ? 'stays frozen: a move is not settled' : undefined,
    );
    for (const process of fleet.processes) process.advanceClock(EXPIRY_MS);
    await step('remove');
    await this.#endRoamers();
    const staying = members.map(({ id }) => this.#cluster(id)).filter((cluster) => cluster !== leaving);
    const leaders = staying.flatMap(({ brokers }) => brokers.flatMap((broker) => broker.leaders));
    await this.#holds((evidence) => leftOver(fleet.leaders) ?? differentDefinitions(leaders, evidence) ?? runningInstance(evidence));
  }

  /** No check waits for what may be lost or doubled. What came after the jump of the clocks would not expire, or not be excused. */
  #stillUnderWay(): Problem {
    const states = this.#fleet.leaders.map((leader) => leader.state());
    const timers = states.flatMap((state) => [...state.timers.table.entries()]);
    if (timers.some(([, { value }]) => value.elementInstanceKey < 0)) return 'never ends: a cycle still runs';
    return states.some(({ fleetDeliveries }) => fleetDeliveries.table.size > 0)
      ? 'not delivered: a message or a signal is under way'
      : undefined;
  }

  /** No source forwards their first keys any more, and one may have left the fleet. */
  async #endRoamers(): Promise<void> {
    await this.#until(async () => {
      const problem = await this.#roamers.markAll();
      return problem && `old key lost: ${problem}`;
    });
    await this.#holds(async (evidence) => {
      const open = this.#logs.of('roam').filter(({ endedMs }) => endedMs === undefined);
      await Promise.all(open.map(({ variables }) => this.#roamers.publish('leave', variables.key ?? '')));
      return open.length === 0 ? unfinishedWork(evidence) : `never ends: roam ${open[0]?.key}`;
    });
  }

  #cluster(id: number): SimCluster {
    return this.#fleet.clusters[id] as SimCluster;
  }

  #listClusters(): Promise<ListClustersResponse | CallFailure> {
    return this.#fleet.call(FleetService.listClusters, { localOnly: false });
  }

  #unready(withProxies: boolean): Problem {
    const { brokers, processes, clusters, leaders } = this.#fleet;
    const waiting = (withProxies ? processes : brokers).find(({ isReady }) => !isReady);
    if (waiting !== undefined) return `not ready: ${waiting.host}`;
    const partitions = clusters.reduce((sum, { partitionCount }) => sum + partitionCount, 0);
    return leaders.length === partitions ? undefined : 'not ready: a partition has no leader';
  }

  /** Waits until the logs have no such problem. What must never happen ends the seed at once. */
  #holds(problem: (evidence: Evidence) => Promise<Problem> | Problem): Promise<void> {
    const [logs, excuses, { times, clusters }] = [this.#logs, this.#excuses, this.#fleet];
    const evidence = { logs, excuses, times, clusters, clients: this.#clients, workers: this.#workers, roamers: this.#roamers };
    return this.#until(async () => {
      await logs.catchUp(this.#fleet.leaders.map(({ partition }) => partition));
      const ofList = logs.lists.periods(logs.versions, times.nowMs());
      excuses.periods = [...ofList, ...clusters.flatMap(dyingPeriods), ...(this.#extension?.periods ?? [])];
      this.#extension?.judge(evidence);
      const violation = safetyViolation(evidence);
      if (violation !== undefined) throw new Error(violation);
      return await problem(evidence);
    });
  }

  /** Lets virtual time pass until there is no problem. Throws the last one after a long time. */
  async #until(problem: () => Promise<Problem> | Problem): Promise<void> {
    const fleet = this.#fleet;
    const endMs = fleet.scheduler.elapsedMs() + WAIT_MS_MAX;
    let isOver = false;
    const look = async (): Promise<void> => {
      for (let pauseMs = LOOK_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, LOOK_MS_MAX)) {
        const found = await problem();
        if (found === undefined) return;
        if (fleet.scheduler.elapsedMs() > endMs) throw new Error(found);
        await fleet.pause(pauseMs);
      }
    };
    const looked = look().finally(() => {
      isOver = true;
    });
    looked.catch(() => undefined);
    while (!isOver) await fleet.scheduler.runFor(LOOK_MS_MIN * 4);
    await looked;
  }
}
