/**
 * A simulated cluster as an operator has it: machines to stop and start, work for it, and the invariants. The work is
 * messages that live for a week, so one that is gone was lost, or has expired by a wrong clock.
 */

import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { AnyCommand } from '../../../broker/src/core/protocol/record.ts';
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { trustedNowMs } from '../../../broker/src/shell/platform/trusted-time.ts';
import { drawKnobs, Faults, type Knobs } from '../world/faults.ts';
import { ReplicaChecks } from '../world/replica-checks.ts';
import { SimBrokers } from '../world/sim-brokers.ts';
import { type Part, World } from '../world/world.ts';

export const DAY_MS = 86_400_000;
/** Virtual time between two looks, and the longest time until a healed cluster is whole, in milliseconds. */
const STEP_MS = 50;
const WHOLE_MS_MAX = 30_000;
/** No right clock is further from the virtual time, in milliseconds. */
const RIGHT_CLOCK_MS_MAX = 10_000;

/** What the seed does not draw. */
export type Fixed = Partial<Knobs> & { readonly partitions?: number };

export class Site implements Part {
  readonly world: World<SimBrokers>;
  readonly cluster: SimBrokers;
  readonly random: Random;
  readonly knobs: Knobs;
  readonly faults: Faults;
  readonly replicas: ReplicaChecks;
  /** Labels of the messages that must be there. */
  readonly confirmed = new Set<string>();
  /** Whether most clocks are wrong, or were and have left the log ahead. */
  isTimeWrong = false;
  #labels = 0;
  /** The identity under which work may have been done. */
  #identity: string | undefined;
  /** Answers to commands from before the cluster was replaced say nothing. */
  #life = 0;

  constructor(seed: number, replicas: number, fixed: Fixed) {
    this.random = createSeededRandom(seed);
    const others = { losesDisk: false, brokenDiskShare: 0, fullDiskShare: 0, clockStepShare: 0 };
    this.knobs = { ...drawKnobs(this.random), ...others, ...fixed };
    const partitions = fixed.partitions ?? (this.random.integer(3) === 0 ? 3 : 1);
    const syncMs = (): number => this.random.integer(this.knobs.syncMsMax);
    this.cluster = new SimBrokers(this.random.uint32(), { ...this.knobs, partitions, replicationFactor: replicas, syncMs });
    this.world = new World(this.cluster, this.random, { workMs: () => STEP_MS, pollMs: STEP_MS, waitMsMax: WHOLE_MS_MAX });
    this.faults = this.world.add(new Faults(this.world, this.knobs));
    this.world.add(this);
    this.replicas = this.world.add(new ReplicaChecks(this.world));
    this.world.add({ check: () => this.#checkSetAside() });
  }

  /** Any broker that has a replica of partition 1. */
  anyHolder(): number {
    const holders = this.cluster.nodes.filter((node) => this.cluster.replicas(node).some(({ id }) => id === 1));
    return holders[this.random.integer(holders.length)] ?? 0;
  }

  /** How often a broker has said that it has set a replica aside. */
  timesSetAside(node: number): number {
    return this.cluster.story.filter((line) => line.includes(` ${node}: the data of this replica is an old copy`)).length;
  }

  /** The data of all brokers is replaced, so what was confirmed is not promised any more. */
  forgetWork(): void {
    this.#life++;
    this.confirmed.clear();
  }

  forgetIdentity(): void {
    this.#identity = undefined;
  }

  act(): void {
    if (this.random.integer(3) === 0) void this.#publish();
  }

  /** Works until some more messages are confirmed. */
  confirmMore(count: number): Promise<void> {
    const wanted = this.confirmed.size + count;
    return this.world.workUntil(() => this.confirmed.size >= wanted, this.replicas.problem('every replica follows: nothing is confirmed'));
  }

  settled<T>(promise: Promise<T>): Promise<T> {
    return this.world.settled(promise, this.replicas.problem('every replica follows'));
  }

  async check(): Promise<undefined> {
    await this.replicas.whole();
    await this.checkConfirmed();
    await this.confirmMore(3);
    await this.#checkIdentity();
    this.world.mark('acknowledged', this.confirmed.size);
  }

  /** Returns the labels of all messages that the leaders have. */
  async checkConfirmed(): Promise<ReadonlySet<string>> {
    // Answers go on arriving while the states are read.
    const confirmed = [...this.confirmed];
    const found = new Set<string>();
    for (const id of this.replicas.partitionIds) {
      // The lead may move while another partition is read.
      if (this.replicas.leadersOf(id).length === 0) await this.replicas.whole();
      for (const { valueType, value } of await this.settled(this.cluster.state(id)))
        if (valueType === 'MESSAGE' && 'correlationKey' in value) found.add(value.correlationKey);
    }
    const lost = confirmed.filter((label) => !found.has(label));
    if (lost.length > 0) throw new Error(`confirmed work stays: ${lost.length} of ${confirmed.length} messages are gone`);
    return found;
  }

  async #publish(): Promise<void> {
    const members = this.cluster.members.filter((member) => !this.replicas.foreign.has(member));
    const label = `${this.#life}-${++this.#labels}`;
    const life = this.#life;
    const member = members[this.random.integer(members.length)] ?? 0;
    const gateway = this.cluster.gateway(member);
    const partition = gateway?.router.ofRoutingKey(label);
    if (partition === undefined || isProblem(partition)) return;
    const value = valueTypes.MESSAGE.codec.complete({ name: 'kept', correlationKey: label, timeToLive: 7 * DAY_MS });
    const answer = await partition.submit({ valueType: 'MESSAGE', intent: 'PUBLISH', key: -1, value } satisfies AnyCommand);
    // A sync of a killed process still ends, on the disk as it was before the crash. No client gets that answer.
    if (this.cluster.gateway(member) !== gateway) return;
    if (answer.kind !== 'record' || answer.record.recordType !== 'EVENT' || life !== this.#life) return;
    this.confirmed.add(label);
    const aheadMs = answer.record.timestampMs - this.#rightMs();
    if (aheadMs > RIGHT_CLOCK_MS_MAX && !this.isTimeWrong)
      this.world.fail(new Error(`nothing due early: the time of the log is ${aheadMs} ms ahead`));
  }

  #rightMs(): number {
    return SIM_EPOCH_MS + this.cluster.scheduler.elapsedMs();
  }

  watch(): void {
    for (const node of this.replicas.nodes) {
      const process = this.cluster.process(node);
      const member = process?.member;
      if (process === undefined || member === undefined) continue;
      const aheadMs = (trustedNowMs(member.clocks.trustedTime, process.platform.clock) ?? 0) - this.#rightMs();
      if (aheadMs > RIGHT_CLOCK_MS_MAX && !this.isTimeWrong)
        throw new Error(`nothing deleted early: broker ${node} deletes by a time ${aheadMs} ms ahead`);
      const value = member.clusterIdentity;
      this.#identity ??= value;
      if (value !== undefined && value !== this.#identity)
        throw new Error(`one identity: broker ${node} has ${value}, not ${this.#identity}`);
    }
  }

  async #checkIdentity(): Promise<void> {
    const members = this.cluster.members.filter((member) => !this.replicas.foreign.has(member));
    const identities = (): unknown[] => members.map((member) => this.cluster.process(member)?.member.clusterIdentity);
    const isShared = (values: unknown[]): boolean => values.every((value) => value !== undefined && value === this.#identity);
    await this.world.until(
      () => isShared(identities()),
      () => `one identity: ${identities().join(', ')}`,
    );
    const logged = (): unknown[] =>
      this.replicas.nodes.flatMap((node) =>
        [...(this.cluster.process(node)?.member.replicas.byId.values() ?? [])].map((own) => own.members().configuration.identity),
      );
    await this.world.until(
      () => isShared(logged()),
      () => `identity in every log: ${logged().join(', ')}`,
    );
  }

  /** A broker that says that it has set data aside must have it. */
  async #checkSetAside(): Promise<undefined> {
    for (const node of this.replicas.nodes) {
      const said = this.timesSetAside(node);
      const { disk } = this.cluster.snapshot(node);
      const names = this.replicas.partitionIds.flatMap((id) => [`${id}`, `${id}-2`, `${id}-3`]);
      const kept = names.filter((name) => disk.list(`/data/set-aside/${name}/log`).length > 0).length;
      if (kept < said) throw new Error(`set aside is kept: broker ${node} has ${kept} of ${said} folders`);
    }
  }
}
