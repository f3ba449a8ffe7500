/** In a healed fleet all work must end, no cluster may starve, a drain must end, and nothing may be left. */
import { createHash } from 'node:crypto';
import type { ActivatedJob } from '@millrace/proto/gateway';
import { type ClusterEntry, ClusterState } from '@millrace/proto/v1/fleet';
import { clusterOfKey } from '../../../broker/src/core/protocol/key.ts';
import { getsSubscriptions, isReweighing, takesMessages } from '../../../broker/src/core/protocol/message-places.ts';
import { type Part, RETRY_MS_MAX } from '../world/world.ts';
import type { Actors } from './actors.ts';
import { differentDefinitions, leftOver, runningInstance, unfinishedWork } from './invariants.ts';
import type { LogChecks } from './log-checks.ts';
import { QUEUED_TYPE } from './models.ts';
import { endOrphanedLeases } from './orphaned-leases.ts';
import type { Recovery } from './recovery.ts';

/** Longer than any message and any request id lives, in milliseconds. */
const EXPIRY_MS = 2 * 3_600_000;
/** Jobs that a worker may take, for each cluster, before each must have had its turn. */
const TURNS_MAX = 3;
/** Instances of a healed fleet that get a message right after their create. */
const NEXT_MESSAGES = 4;
/** Longest delay of the link meanwhile, in milliseconds. It outlasts the wait of an answer for its subscriptions. */
const LINK_DELAY_MS_MAX = 3_000;
/** An owner, a deputy, and one at the other site. */
const PLACES_MAX = 3;

export class EndChecks implements Part {
  readonly #actors: Actors;
  readonly #recovery: Recovery;
  readonly #logChecks: LogChecks;

  constructor(actors: Actors, recovery: Recovery, logChecks: LogChecks) {
    this.#actors = actors;
    this.#recovery = recovery;
    this.#logChecks = logChecks;
  }

  async check(): Promise<string> {
    const { world, fleet, clients, operator, logs } = this.#actors;
    const { members } = this.#recovery;
    await this.#finishWork();
    await this.#checkTurns(members);
    await this.#checkNextMessages(members);
    await this.#checkPlaces(members);
    await this.#checkBuffered();
    await this.#drainOne(members);
    this.#logChecks.excuses.forgetCurable();
    await this.#logChecks.holds(unfinishedWork);
    const counts = { calls: clients.asks.length, instances: logs.instances.size, changes: operator.changes, ...logs.moves.counts };
    for (const [name, count] of Object.entries(counts)) world.mark(name, count);
    return createHash('sha1').update(fleet.story.join()).digest('hex');
  }

  /** First without help: what was acknowledged must arrive. Then instances that nobody has sent anything get it. */
  async #finishWork(): Promise<void> {
    const { fleet, clients, logs } = this.#actors;
    await this.#logChecks.holds(async (evidence) => {
      await endOrphanedLeases(fleet, evidence);
      return unfinishedWork(evidence);
    });
    await this.#logChecks.holds(async (evidence) => {
      await endOrphanedLeases(fleet, evidence);
      const open = [...logs.instances.values()].filter(({ endedMs, job }) => endedMs === undefined && job === undefined);
      const messages = open.flatMap(({ processId, variables }) => (processId === 'wait' ? [variables.key ?? ''] : []));
      const signals = open.some(({ processId }) => processId === 'listen') ? [clients.signal()] : [];
      const problem = runningInstance(evidence) ?? unfinishedWork(evidence);
      await Promise.all([...messages.map((key) => clients.publish('paid', key, false)), ...signals]);
      if (problem !== undefined) await fleet.pause(RETRY_MS_MAX);
      return problem;
    });
  }

  /** One cluster has many jobs, and the others have one. A worker that takes one at a time must soon get theirs. */
  async #checkTurns(members: readonly ClusterEntry[]): Promise<void> {
    const { world, fleet, clients, workers } = this.#actors;
    const ids = members.flatMap(({ id, state }) => (state === ClusterState.CLUSTER_STATE_ACTIVE ? [id] : []));
    if (ids.length < 2) return;
    const turns = TURNS_MAX * ids.length;
    const places = [...Array<number>(turns).fill(fleet.anyOf(ids)), ...ids];
    const pending = new Set(places.map((id, index) => `@${id}:${index}`));
    await world.retry(async () => {
      const create = async (requestId: string): Promise<void> => {
        if ((await clients.create('queued', { requestId })).outcome === 'acknowledged') pending.delete(requestId);
      };
      await Promise.all([...pending].map(create));
      return pending.size === 0 ? undefined : `no creates: a healed fleet refuses ${[...pending]}`;
    });
    const served: number[] = [];
    const got = ({ key }: ActivatedJob): void => void served.push(clusterOfKey(key));
    const polls = async (): Promise<void> => {
      const proxy = fleet.anyProxy();
      for (; served.length < places.length; await fleet.pause(workers.jobMs ?? 0)) await workers.poll(proxy, QUEUED_TYPE, 1, got);
    };
    void (world.random.integer(2) === 0 ? polls() : workers.credits(QUEUED_TYPE, 1, got));
    await this.#logChecks.holds((evidence) => unfinishedWork(evidence) ?? runningInstance(evidence));
    const starved = ids.find((id) => served.indexOf(id) >= turns);
    if (starved !== undefined) throw new Error(`starves: cluster ${starved} waited while the worker got jobs of ${served.join(', ')}`);
  }

  /** No message may overtake the subscription of an instance that was confirmed before it, also while the link to a cluster stands still. */
  async #checkNextMessages(members: readonly ClusterEntry[]): Promise<void> {
    const { world, fleet, clients } = this.#actors;
    const payAll = (): Promise<unknown> => Promise.all(Array.from({ length: NEXT_MESSAGES }, () => clients.createAndPay()));
    await world.retry(async () => {
      await payAll();
      if (members.length > 1) await Promise.all([this.#delayLinkTo(fleet.anyOf(members).id), payAll().then(payAll)]);
      return undefined;
    });
    await this.#finishWork();
  }

  /** The proxies still reach the cluster. */
  async #delayLinkTo(id: number): Promise<void> {
    const { world, fleet } = this.#actors;
    const { brokers } = fleet.cluster(id);
    const senders = fleet.brokers.filter((broker) => !brokers.includes(broker));
    const repairs = senders.flatMap((from) => brokers.map((to) => fleet.grpc.lines.cut(from.host, to.host)));
    const delayMs = world.random.integer(LINK_DELAY_MS_MAX);
    fleet.tell('fault', `DELAY the link to cluster ${id} by ${delayMs} ms`);
    await fleet.pause(delayMs);
    for (const repair of repairs) repair();
  }

  /** Whatever has happened to the list, a new key has few places at last, and each of them takes its messages. */
  async #checkPlaces(members: readonly ClusterEntry[]): Promise<void> {
    const { world, fleet } = this.#actors;
    const [leader] = members.flatMap(({ id }) => fleet.cluster(id).brokers.flatMap(({ leaders }) => leaders));
    if (members.length < 2 || leader === undefined) return;
    await world.retry(() => {
      const { list } = leader.state().fleet;
      if (list?.hasPlaces !== true) return 'no places: the list has none';
      if (isReweighing(list)) return `no places: the weights ${list.nextWeights} do not come into force`;
      const active = list.clusters.filter(({ state }) => state === 'active');
      const places = active.filter((entry) => getsSubscriptions(list, entry, 'new'));
      const isRight = places.length <= PLACES_MAX && places.every((entry) => takesMessages(list, entry, 'new'));
      if (!isRight) return `no places: ${JSON.stringify(active)}`;
      world.mark('weightedOwners', Number(list.ownerWeights.length > 0));
      world.mark('fewerPlacesThanClusters', Number(places.length < active.length));
      return undefined;
    });
  }

  /** A message that no instance has taken must reach a new one, wherever the faults and the changes of the list have left it. */
  async #checkBuffered(): Promise<void> {
    const { world, fleet, clients } = this.#actors;
    const rows = fleet.leaders.flatMap((leader) => [...leader.state().messages.table.entries()]);
    const keys = rows.flatMap(([, row]) => (row.value.name === 'paid' && row.processIds.length === 0 ? row.value.correlationKey : []));
    world.mark('lateReceivers', keys.length);
    await world.retry(async () => void (await Promise.all(keys.map((key) => clients.create('wait', { key })))));
    await this.#finishWork();
  }

  /** Time jumps, so that messages and ids expire. */
  async #drainOne(members: readonly ClusterEntry[]): Promise<void> {
    const { world, fleet, operator, mover, logs } = this.#actors;
    const active = members.filter(({ state }) => state === ClusterState.CLUSTER_STATE_ACTIVE);
    const removable = members.filter((entry) => active.some((other) => other !== entry));
    const leaving = removable.length === 0 ? undefined : fleet.cluster(fleet.anyOf(removable).id);
    const step = (change: 'drain' | 'remove'): Promise<void> =>
      world.retry(async () => {
        const problem = leaving && (await operator.change(change, leaving));
        return problem && `drain does not end: ${problem}`;
      });
    await step('drain');
    await this.#logChecks.holds((evidence) => this.#stillUnderWay() ?? unfinishedWork(evidence));
    await this.#logChecks.holds(async (evidence) => {
      const roamers = logs.of('roam').map(({ key }) => logs.moves.lastKey(key));
      const problem = leaving && (await mover.empty(leaving, roamers));
      return problem === undefined ? unfinishedWork(evidence) : `drain does not end: ${problem}`;
    });
    await world.retry(() =>
      fleet.leaders.some((leader) => leader.state().moves.openCount > 0) ? 'stays frozen: a move is not settled' : undefined,
    );
    for (const process of fleet.processes) process.advanceClock(EXPIRY_MS);
    await step('remove');
    await this.#endRoamers();
    const staying = members.map(({ id }) => fleet.cluster(id)).filter((cluster) => cluster !== leaving);
    const leaders = staying.flatMap(({ brokers }) => brokers.flatMap((broker) => broker.leaders));
    await this.#logChecks.holds(
      (evidence) => leftOver(fleet.leaders) ?? differentDefinitions(leaders, evidence) ?? runningInstance(evidence),
    );
  }

  /** No check waits for what may be lost or doubled. What came after the jump of the clocks would not expire, or not be excused. */
  #stillUnderWay(): string | undefined {
    const { fleet } = this.#actors;
    const states = fleet.leaders.map((leader) => leader.state());
    const timers = states.flatMap((state) => [...state.timers.table.entries()]);
    if (timers.some(([, { value }]) => value.elementInstanceKey < 0)) return 'never ends: a cycle still runs';
    return states.some(({ fleetDeliveries }) => fleetDeliveries.table.size > 0)
      ? 'not delivered: a message or a signal is under way'
      : undefined;
  }

  /** No source forwards their first keys any more, and one may have left the fleet. */
  async #endRoamers(): Promise<void> {
    const { world, roamers, logs } = this.#actors;
    await world.retry(async () => {
      const problem = await roamers.markAll();
      return problem && `old key lost: ${problem}`;
    });
    await this.#logChecks.holds(async (evidence) => {
      const open = logs.of('roam').filter(({ endedMs }) => endedMs === undefined);
      await Promise.all(open.map(({ variables }) => roamers.publish('leave', variables.key ?? '')));
      return open.length === 0 ? unfinishedWork(evidence) : `never ends: roam ${open[0]?.key}`;
    });
  }
}
