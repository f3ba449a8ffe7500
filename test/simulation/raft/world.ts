/**
 * Runs one group of Raft nodes. The seed decides the faults. After some time all faults end, and
 * then the nodes must agree within a limit of simulated time.
 */

import { EMPTY_CONFIGURATION, isJoint, LEAVE_JOINT, type MemberChange } from '../../../broker/src/core/raft/configuration.ts';
import { Raft } from '../../../broker/src/core/raft/raft.ts';
import type { Entry, Packet, Ready, Write } from '../../../broker/src/core/raft/types.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { failureOf } from '../broken-promise.ts';
import { EventQueue } from '../event-queue.ts';
import { checkAgreement, lateMember } from './agreement.ts';
import { Checker } from './checker.ts';
import { type Checkpoint, SimDisk } from './disk.ts';
import { drawKnobs, type Knobs } from './knobs.ts';

/** Virtual time with faults, and then without. Milliseconds. */
const FAULTS_MS = 120_000;
const HEALED_MS = 30_000;
/**
 * So much time after the faults, at most, for a member that is still late then: it may have joined last, and some
 * seeds send one entry in a round trip. Milliseconds.
 */
const CAUGHT_UP_MS = 120_000;
/** Part of the healed time in which the group must find a leader. */
const ELECTION_MS = 20_000;
const TICK_MS = 20;
/** Packets under way above which something sends in a circle. */
const EVENTS_MAX = 100_000;
/** Seconds until a packet that is replayed comes again, at most. */
const REPLAY_MS = 10_000;

/** What a run was like. */
export interface Outcome {
  readonly seed: number;
  /** Empty when all promises were kept. */
  readonly failure: string;
  /** Virtual time that passed. */
  readonly virtualMs: number;
  readonly events: number;
  readonly commits: number;
  readonly elections: number;
  readonly crashes: number;
  /** Over the state of the node of every event: the same seed must give the same. */
  readonly hash: number;
  /** What happened last, when asked for. */
  readonly story: readonly string[];
}

interface SimNode {
  readonly id: number;
  readonly disk: SimDisk;
  /** Null while the process is down. */
  raft: Raft | null;
  /** Number of the process; what an earlier one asked for comes to nothing. */
  life: number;
  /** Under way; the first `syncing` of them are covered by the sync that runs. */
  readonly writes: Write[];
  syncing: number;
  applyDoneMs: number;
  pausedUntilMs: number;
  applied: Checkpoint;
  /** Number of the state; a snapshot replaces it. */
  stateLife: number;
  committed: number;
}

type Happening =
  | { readonly kind: 'tick'; readonly node: SimNode; readonly life: number }
  | { readonly kind: 'packet'; readonly packet: Packet }
  | { readonly kind: 'synced'; readonly node: SimNode; readonly life: number }
  | {
      readonly kind: 'apply';
      readonly node: SimNode;
      readonly life: number;
      readonly stateLife: number;
      readonly entries: readonly Entry[];
    }
  | { readonly kind: 'run'; readonly run: () => void };

/** Runs a seed against an implementation of the core. */
export function runSeed(seed: number, RaftClass = Raft, isTold = false): Outcome {
  const world = new World(seed, RaftClass, isTold);
  let failure = '';
  try {
    world.run();
  } catch (error) {
    failure = failureOf(error);
    world.tellStates();
  }
  return world.outcome(failure);
}

export function tellSeed(seed: number): Outcome {
  return runSeed(seed, Raft, true);
}

class World {
  readonly #seed: number;
  readonly #RaftClass: typeof Raft;
  readonly #knobs: Knobs;
  readonly #random: Random;
  readonly #queue = new EventQueue<Happening>();
  readonly #nodes: SimNode[];
  readonly #checker: Checker;
  /** Links that are cut, as `from * 64 + to`. */
  readonly #cut = new Set<number>();
  /** When the last packet of a link arrives. */
  readonly #arrivals = new Map<number, number>();
  readonly #reads = new Map<number, number>();
  readonly #story: string[] | null;
  #isHealed = false;
  #events = 0;
  #crashes = 0;
  #hash = 0;
  #lastRead = 0;

  constructor(seed: number, RaftClass: typeof Raft, isTold: boolean) {
    this.#seed = seed;
    this.#RaftClass = RaftClass;
    this.#knobs = drawKnobs(createSeededRandom(seed));
    this.#random = createSeededRandom(seed + 0.5 * 2 ** 32);
    this.#story = isTold ? [] : null;
    const { voters, spares } = this.#knobs;
    const configuration = { ...EMPTY_CONFIGURATION, voters: Array.from({ length: voters }, (_, index) => index + 1) };
    this.#nodes = Array.from({ length: voters + spares }, (_, index) => {
      const disk = new SimDisk(index < voters ? configuration : EMPTY_CONFIGURATION);
      const times = { stateLife: 0, syncing: 0, applyDoneMs: 0, pausedUntilMs: 0 };
      return { id: index + 1, disk, raft: null, life: 0, writes: [], ...times, applied: disk.checkpoint, committed: 0 };
    });
    const disks = this.#nodes.map(({ disk }) => disk);
    this.#checker = new Checker(disks, configuration);
  }

  outcome(failure: string): Outcome {
    const { commits, elections } = this.#checker;
    const counts = { events: this.#events, commits, elections, crashes: this.#crashes };
    return { seed: this.#seed, failure, virtualMs: this.#queue.nowMs, ...counts, hash: this.#hash, story: this.#story ?? [] };
  }

  /** Ends the story with what each node holds. */
  tellStates(): void {
    for (const { id, raft, applied } of this.#nodes) {
      if (!raft) continue;
      const { term, log, configuration } = raft.node;
      const { voters, outgoing } = configuration;
      const end = `log to ${log.lastIndex} in term ${log.lastTerm}, committed ${log.committed}, applied ${applied.index}`;
      this.#tell(() => `node ${id} ends in term ${term}: ${end}, voters ${voters}${outgoing.length > 0 ? ` and ${outgoing}` : ''}`);
    }
  }

  run(): void {
    this.#tell(() => `knobs ${JSON.stringify(this.#knobs)}`);
    for (const node of this.#nodes) this.#start(node);
    this.#scheduleFaults();
    this.#scheduleClients();
    this.#runUntil(FAULTS_MS);
    this.#heal();
    this.#runUntil(FAULTS_MS + ELECTION_MS);
    const marker = this.#checker.highestCommitted;
    this.#runUntil(FAULTS_MS + HEALED_MS);
    if (lateMember(this.#nodes, marker) !== undefined) this.#runUntil(FAULTS_MS + CAUGHT_UP_MS);
    checkAgreement(this.#nodes, this.#checker.highestCommitted, marker);
  }

  #node(id: number): SimNode {
    const node = this.#nodes[id - 1];
    if (!node) throw new Error(`Expected a node ${id}, but there are ${this.#nodes.length}`);
    return node;
  }

  #tell(text: () => string): void {
    this.#story?.push(`${(this.#queue.nowMs / 1000).toFixed(3)} ${text()}`);
  }

  #runUntil(endMs: number): void {
    while (this.#queue.nextMs <= endMs) {
      if (this.#queue.size > EVENTS_MAX) throw new Error(`Packets do not breed: ${this.#queue.size} events wait`);
      this.#events++;
      this.#happen(this.#queue.take());
    }
  }

  #happen(happening: Happening): void {
    if (happening.kind === 'run') return happening.run();
    const node = happening.kind === 'packet' ? this.#node(happening.packet.to) : happening.node;
    const { raft } = node;
    if (!raft || (happening.kind !== 'packet' && happening.life !== node.life)) return;
    if (node.pausedUntilMs > this.#queue.nowMs) return this.#queue.addAt(node.pausedUntilMs, happening);
    switch (happening.kind) {
      case 'tick':
        raft.tick();
        this.#queue.add(TICK_MS, happening);
        break;
      case 'packet':
        raft.step(happening.packet);
        break;
      case 'synced':
        this.#finishSync(node, raft);
        break;
      case 'apply':
        if (happening.stateLife === node.stateLife) this.#apply(node, raft, happening.entries);
    }
    this.#carryOut(node);
  }

  /** Does what a node asks for. It may crash at each point. */
  #carryOut(node: SimNode): void {
    const { raft } = node;
    while (raft !== null && node.raft === raft && raft.hasReady) {
      const ready = raft.ready();
      this.#observe(node, ready);
      if (this.#crashesNow(node)) return;
      for (const packet of ready.packets) this.#send(packet);
      if (this.#crashesNow(node)) return;
      if (ready.write) this.#write(node, ready.write);
      // What was handed out to be applied before is in the snapshot.
      if (ready.write?.snapshot) node.stateLife++;
      for (const { id, index } of ready.reads) this.#checker.allowsRead(index, this.#reads.get(id) ?? 0);
      if (ready.committed.length > 0) this.#planApply(node, raft, ready.committed);
    }
    if (raft === null || node.raft !== raft) return;
    const { term, log } = raft.node;
    this.#hash = (Math.imul(this.#hash ^ (term + node.id), 0x01000193) + log.lastIndex * 31 + log.committed) | 0;
  }

  #observe(node: SimNode, { role, write }: Ready): void {
    const state = node.raft?.node;
    if (!state) return;
    if (role) this.#tell(() => `node ${node.id} ${role.role} in term ${state.term}, leader ${role.leader}, log to ${state.log.lastIndex}`);
    if (role?.role === 'leader') this.#checker.elected(state);
    if (write) this.#checker.writes(state, write);
    this.#checker.committed(state, node.committed);
    node.committed = state.log.committed;
  }

  #crashesNow(node: SimNode): boolean {
    const { crashInEventShare } = this.#knobs;
    if (crashInEventShare === 0 || this.#isHealed || this.#random.fraction() >= crashInEventShare) return false;
    this.#crash(node);
    return true;
  }

  #write(node: SimNode, write: Write): void {
    node.writes.push(write);
    if (node.syncing === 0) this.#sync(node);
  }

  /** One sync covers all writes that wait when it begins. */
  #sync(node: SimNode): void {
    const { syncMs, slowDiskFactor } = this.#knobs;
    const meanMs = this.#isHealed ? 1 : syncMs * (node.id === 1 ? slowDiskFactor : 1);
    node.syncing = node.writes.length;
    this.#queue.add(meanMs * (0.5 + this.#random.fraction()), { kind: 'synced', node, life: node.life });
  }

  #finishSync(node: SimNode, raft: Raft): void {
    const writes = node.writes.splice(0, node.syncing);
    for (const write of writes) {
      node.disk.store(write);
      if (write.snapshot) node.applied = write.snapshot as Checkpoint;
      raft.stored(write);
      for (const response of write.responses) {
        this.#checker.sends(response);
        if (response.to !== node.id) this.#send(response);
      }
    }
    node.syncing = 0;
    if (node.writes.length > 0) this.#sync(node);
  }

  #planApply(node: SimNode, raft: Raft, entries: readonly Entry[]): void {
    const { applyMs } = this.#knobs;
    if (applyMs === 0) return this.#apply(node, raft, entries);
    const nowMs = this.#queue.nowMs;
    node.applyDoneMs = Math.max(node.applyDoneMs, nowMs + applyMs * this.#random.fraction());
    this.#queue.addAt(node.applyDoneMs, { kind: 'apply', node, life: node.life, stateLife: node.stateLife, entries });
  }

  #apply(node: SimNode, raft: Raft, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const hash = this.#checker.applies(node.id, entry, node.applied.index, node.applied.hash);
      let { configuration } = node.applied;
      if (entry.kind === 'change') {
        configuration = raft.applyChange(entry);
        this.#checker.configures(node.id, entry.last, configuration);
        this.#tell(() => `node ${node.id} applies ${JSON.stringify(configuration)} at ${entry.last}`);
      }
      node.applied = { index: entry.last, term: entry.term, configuration, hash };
    }
    const last = entries.at(-1);
    if (last) raft.applied(last.last);
  }

  #send(packet: Packet): void {
    const { from, to, kind } = packet;
    const knobs = this.#knobs;
    const random = this.#random;
    const isLost = this.#cut.has(from * 64 + to) || (!this.#isHealed && random.fraction() < knobs.lossShare);
    if (kind === 'snapshot') return this.#sendSnapshot(packet, isLost);
    if (isLost) return;
    this.#queue.add(knobs.isOrdered ? this.#orderedDelay(from * 64 + to) : this.#delay(), { kind: 'packet', packet });
    if (this.#isHealed) return;
    if (random.fraction() < knobs.duplicateShare) this.#queue.add(this.#delay(), { kind: 'packet', packet });
    if (knobs.replayShare > 0 && random.fraction() < knobs.replayShare)
      this.#queue.add(random.fraction() * REPLAY_MS, { kind: 'packet', packet });
  }

  /** The content of a snapshot goes over a connection of its own, whose end the sender learns. */
  #sendSnapshot(packet: Packet, isLost: boolean): void {
    this.#tell(() => `node ${packet.from} sends a snapshot of ${packet.snapshot?.index} to ${packet.to}${isLost ? ', which is lost' : ''}`);
    const delay = this.#delay() * 5;
    if (!isLost) this.#queue.add(delay, { kind: 'packet', packet });
    const run = (): void => {
      const node = this.#node(packet.from);
      node.raft?.reportSnapshot(packet.to, !isLost);
      this.#carryOut(node);
    };
    this.#queue.add(delay + 500, { kind: 'run', run });
  }

  #orderedDelay(link: number): number {
    const { nowMs } = this.#queue;
    const arrivesMs = Math.max(nowMs + this.#delay(), this.#arrivals.get(link) ?? 0);
    this.#arrivals.set(link, arrivesMs);
    return arrivesMs - nowMs;
  }

  #delay(): number {
    const { delayMs, jitterMs } = this.#knobs;
    return this.#isHealed ? 1 + this.#random.fraction() : delayMs - Math.log(1 - this.#random.fraction()) * jitterMs;
  }

  #start(node: SimNode): void {
    if (node.raft) return;
    const { disk } = node;
    const knobs = this.#knobs;
    // Without pre-votes a preferred node that cannot win would stop the others for ever.
    const priorityPenaltyTicks = knobs.hasPriorities && knobs.preVote ? (node.id - 1) * Math.ceil(knobs.electionTicks / 2) : 0;
    const storage = {
      entries: (from: number, to: number, bytesMax: number) => {
        const isBusy = !this.#isHealed && knobs.storageBusyShare > 0 && this.#random.fraction() < knobs.storageBusyShare;
        return isBusy ? null : disk.read(from, to, bytesMax);
      },
      snapshot: () => (disk.checkpoint.index > 0 ? disk.checkpoint : null),
    };
    const random = (below: number): number => this.#random.integer(below);
    const options = { ...knobs, id: node.id, priorityPenaltyTicks, random, storage };
    node.raft = new this.#RaftClass(options, disk.restored());
    node.life++;
    node.writes.length = 0;
    node.applied = disk.checkpoint;
    node.committed = 0;
    node.syncing = node.applyDoneMs = node.pausedUntilMs = 0;
    this.#checker.restarted(node.id, node.raft.node.term);
    this.#tell(() => `node ${node.id} starts in term ${disk.hardState.term} with a log to ${disk.lastIndex}`);
    this.#queue.add(this.#random.fraction() * TICK_MS, { kind: 'tick', node, life: node.life });
  }

  #crash(node: SimNode): void {
    if (!node.raft) return;
    const { writes } = node;
    const random = this.#random;
    this.#crashes++;
    this.#tell(() => `node ${node.id} crashes with ${writes.length} writes under way`);
    // The disk may have done more than it told.
    const whole = writes.length === 0 ? 0 : random.integer(writes.length + 1);
    for (const write of writes.slice(0, whole)) node.disk.store(write);
    const torn = writes[whole];
    if (torn) node.disk.tear(torn, random);
    node.raft = null;
    this.#queue.add(this.#knobs.restartMs * (0.5 + random.fraction()), { kind: 'run', run: () => this.#start(node) });
    if (random.fraction() < 0.2) for (const other of this.#nodes) if (other.raft?.node.leader === node.id) other.raft.forgetLeader();
  }

  #heal(): void {
    this.#isHealed = true;
    this.#cut.clear();
    for (const node of this.#nodes) this.#start(node);
    this.#tell(() => 'all faults end');
  }

  /** Repeats something at random times, `rate` times a second on average. */
  #repeat(rate: number, run: () => void, isFault = true): void {
    if (rate === 0) return;
    const again = (): void => {
      if (isFault && this.#isHealed) return;
      run();
      this.#queue.add((-Math.log(1 - this.#random.fraction()) * 1000) / rate, { kind: 'run', run: again });
    };
    this.#queue.add((this.#random.fraction() * 1000) / rate, { kind: 'run', run: again });
  }

  #anyNode(): SimNode {
    return this.#nodes[this.#random.integer(this.#nodes.length)] as SimNode;
  }

  #scheduleFaults(): void {
    const knobs = this.#knobs;
    this.#repeat(knobs.crashRate, () => this.#crash(this.#anyNode()));
    this.#repeat(knobs.powerFailureRate, () => this.#nodes.forEach((node) => this.#crash(node)));
    this.#repeat(knobs.partitionRate, () => this.#partition());
    this.#repeat(knobs.pauseRate, () => {
      const node = this.#anyNode();
      const untilMs = this.#queue.nowMs + this.#random.fraction() * 3000;
      // A pause ends at the time that was drawn first: what waits for its end must keep its order.
      if (node.pausedUntilMs > this.#queue.nowMs) return;
      node.pausedUntilMs = untilMs;
      this.#tell(() => `node ${node.id} stands still for ${Math.round(node.pausedUntilMs - this.#queue.nowMs)} ms`);
    });
  }

  /** Cuts the group in two, in one or in both directions, or heals all cuts. */
  #partition(): void {
    const random = this.#random;
    this.#cut.clear();
    if (random.fraction() < 0.4) return this.#tell(() => 'all links work');
    const isSymmetric = random.fraction() < 0.6;
    const isolated = random.fraction() < 0.5 ? this.#anyNode().id : 0;
    const side = new Set(this.#nodes.filter(({ id }) => (isolated > 0 ? id === isolated : random.fraction() < 0.5)).map(({ id }) => id));
    for (const { id: from } of this.#nodes) {
      for (const { id: to } of this.#nodes) if (side.has(from) && !side.has(to)) this.#cutLink(from, to, isSymmetric);
    }
    this.#tell(() => `nodes ${[...side]} are cut off${isSymmetric ? '' : ' and still hear the others'}`);
  }

  #cutLink(from: number, to: number, isSymmetric: boolean): void {
    this.#cut.add(from * 64 + to);
    if (isSymmetric) this.#cut.add(to * 64 + from);
    const node = this.#node(from);
    if (this.#random.fraction() < 0.5) node.raft?.reportUnreachable(to);
  }

  #scheduleClients(): void {
    const knobs = this.#knobs;
    const onLeader = (run: (raft: Raft) => void) => (): void => {
      const leaders = this.#nodes.filter(({ raft }) => raft?.node.role === 'leader');
      const node = leaders[this.#random.integer(Math.max(1, leaders.length))];
      if (!node?.raft || node.pausedUntilMs > this.#queue.nowMs) return;
      run(node.raft);
      this.#carryOut(node);
    };
    this.#repeat(
      knobs.proposalRate,
      onLeader((raft) => this.#propose(raft)),
      false,
    );
    this.#repeat(
      knobs.changeRate,
      onLeader((raft) => this.#change(raft)),
    );
    this.#repeat(
      knobs.transferRate,
      onLeader((raft) => raft.transferLeadership(this.#anyNode().id)),
    );
    this.#repeat(
      knobs.readRate,
      onLeader((raft) => {
        const { highestCommitted } = this.#checker;
        if (raft.read(++this.#lastRead) === null) this.#reads.set(this.#lastRead, highestCommitted);
      }),
    );
    this.#repeat(knobs.checkpointRate, () => this.#save(this.#anyNode()), false);
    // Someone must end the joint configurations that do not end by themselves.
    this.#repeat(
      1,
      onLeader((raft) => isJoint(raft.node.configuration) && raft.proposeChange(LEAVE_JOINT)),
      false,
    );
  }

  #propose(raft: Raft): void {
    const first = raft.node.log.lastIndex + 1;
    const last = first + this.#random.integer(this.#knobs.batchMax);
    raft.propose([{ first, last, bytes: new Uint8Array(1 + this.#random.integer(100)) }]);
  }

  #change(raft: Raft): void {
    const random = this.#random;
    // Without pre-votes and leases a removed node would disturb the others for ever.
    const kinds: readonly MemberChange['kind'][] =
      this.#knobs.preVote && this.#knobs.checkQuorum ? ['addVoter', 'addVoter', 'addLearner', 'remove'] : ['addVoter'];
    const members = Array.from({ length: 1 + random.integer(2) }, () => ({
      kind: kinds[random.integer(kinds.length)] as MemberChange['kind'],
      id: this.#anyNode().id,
    }));
    const transition = (['auto', 'joint', 'jointExplicit'] as const)[random.integer(3)] ?? 'auto';
    raft.proposeChange({ transition, members });
  }

  /** Saves the state of a node, and deletes log. */
  #save(node: SimNode): void {
    const { raft, disk, applied } = node;
    if (!raft || applied.index <= disk.checkpoint.index || applied.index > disk.lastIndex) return;
    disk.checkpoint = applied;
    raft.compacted(disk.compact(this.#knobs.keptEntries));
  }
}
