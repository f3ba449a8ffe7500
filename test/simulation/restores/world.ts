/**
 * A cluster works with differing clocks, changing leaders and failing uploads. Then all its disks are lost, and it is
 * restored to a random time of its archive: once or twice. At the end, every instance must have ended, once.
 * The operator makes mistakes: rehearses with the archive of production and a wrong clock, leaves a former disk in, and repeats the resume.
 */
import { partitionFolder } from '../../../broker/src/app/data-folder.ts';
import { type RestoredFolder, writeRestoredFolder } from '../../../broker/src/app/restore/restored-folder.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { readCatalogue } from '../../../broker/src/shell/downstream/archive/catalogue.ts';
import { archiveSource, type RestorePoint } from '../../../broker/src/shell/downstream/restore/archive-source.ts';
import { computeCut } from '../../../broker/src/shell/downstream/restore/cut.ts';
import { orThrow } from '../../../broker/src/shell/downstream/restore/restored-state.ts';
import { RestoreError } from '../../../broker/src/shell/downstream/restore/source.ts';
import { folderOf } from '../../../broker/src/shell/partition/replica/raft/raft-file.ts';
import { engineConfigOf } from '../../../broker/src/shell/partition/replica/state/log-and-state.ts';
import { stateDigest } from '../../../broker/src/shell/partition/replica/state/state-digest.ts';
import { StateMachine } from '../../../broker/src/shell/partition/replica/state/state-machine.ts';
import { SimStores } from '../../../broker/src/shell/partition/replica/testing/sim-stores.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { createSimDisk } from '../../../broker/src/shell/platform/simulated/sim-disk.ts';
import { createSimPlatform } from '../../../broker/src/shell/platform/simulated/sim-platform.ts';
import { failureOf } from '../broken-promise.ts';
import { checkNumbers, checkOnce, checkPause, instancesOf } from './checks.ts';
import type { Past } from './past.ts';
import { type Knobs, Site } from './site.ts';

const DATA = '/data';
/** Virtual milliseconds: the shortest time with clients in a timeline, and the longest wait for anything. */
const WORK_MS_MIN = 2_000;
const WAIT_MS_MAX = 60_000;
/** The design's aim for what the end of a working archive lacks, in milliseconds. */
const LOSS_MS_MAX = 2_000;
/** So near to the ends of a range, the log that a consistent cut needs may be missing. In milliseconds. */
const EDGE_MS = 1_100;
const DAY_MS = 86_400_000;

export interface RestoresOutcome {
  /** The broken invariant; empty if there is none. */
  readonly failure: string;
  readonly virtualMs: number;
  readonly hash: string;
  readonly story: readonly string[];
  readonly commands: number;
  readonly crashes: number;
  readonly restores: number;
  /** Partitions whose cut has left out commands from before the wanted time, for the sake of consistency. */
  readonly movedCuts: number;
}

/** Equal seeds go the same way. `fixed`: what the seed does not draw. */
export function runSeed(seed: number, fixed: Partial<Knobs> = {}): Promise<RestoresOutcome> {
  return new World(seed, fixed).run();
}

function drawKnobs(random: Random): Knobs {
  const oneOf = <T>(...choices: readonly T[]): T => choices[random.integer(choices.length)] as T;
  const keepLogMs = oneOf(4_000, 3_600_000, 3_600_000);
  return {
    partitions: oneOf(2, 3, 3),
    skewMs: oneOf(0, 40, 400, 1_500),
    crashShare: oneOf(0, 0.01, 0.03),
    storeFaultShare: oneOf(0, 0, 0.05, 0.2),
    wideShare: oneOf(0, 0.05, 0.1),
    addsPartition: random.integer(4) === 0,
    rehearses: random.integer(3) === 0,
    settings: { baseIntervalMs: oneOf(2_000, 5_000, 3_600_000), keepLogMs, keepBasesMs: keepLogMs, backlogBytesMax: 2 ** 30 },
  };
}

class World {
  readonly #random: Random;
  readonly #knobs: Knobs;
  readonly #site: Site;
  /** By timeline, the oldest first. */
  readonly #pasts = new Map<string, Past>();
  /** The timeline that is the cluster: the one that was resumed last. */
  #present = '';
  readonly #rehearsals = new Set<string>();
  #lostAtMs = 0;
  #restores = 0;
  #movedCuts = 0;

  constructor(seed: number, fixed: Partial<Knobs>) {
    this.#random = createSeededRandom(seed);
    this.#knobs = { ...drawKnobs(this.#random), ...fixed };
    this.#site = new Site(this.#random, this.#knobs);
  }

  async run(): Promise<RestoresOutcome> {
    const site = this.#site;
    let failure = '';
    try {
      await this.#found();
      for (let left = 1 + this.#random.integer(2); left > 0; left--) {
        await this.#work();
        if (this.#knobs.rehearses) await this.#rehearse();
        const timeline = await this.#restore();
        await this.#resume();
        this.#present = timeline;
        await this.#checkPresent();
      }
      await this.#finish();
    } catch (error) {
      failure = error instanceof RestoreError ? `not restorable: ${error.message}` : failureOf(error);
    }
    site.killAll();
    const { commands, crashes, elapsedMs: virtualMs, past, cluster } = site;
    const hash = past.partitionIds.map((id) => `${past.records(id).length}@${past.records(id).at(-1)?.position}`).join(' ');
    const story = [JSON.stringify(this.#knobs), ...cluster.story];
    return { failure, virtualMs, hash, story, commands, crashes, restores: this.#restores, movedCuts: this.#movedCuts };
  }

  async #found(): Promise<void> {
    const site = this.#site;
    for (const node of site.cluster.nodes) site.cluster.start(node);
    await this.#insist('no deployment', () => site.deploy());
    this.#present = site.cluster.process(0)?.member.replicas.folder?.provenance.identity ?? '';
    this.#pasts.set(this.#present, site.past);
  }

  /** A restored copy writes to the archive, and is never resumed. Its clocks may be a day ahead. */
  async #rehearse(): Promise<void> {
    const { clockOffsets } = this.#site.cluster;
    const shift = (byMs: number): void => clockOffsets.forEach((offsetMs, node) => void clockOffsets.set(node, offsetMs + byMs));
    const aheadMs = this.#random.integer(2) * DAY_MS;
    shift(aheadMs);
    this.#rehearsals.add(await this.#restore());
    await this.#checkPresent({ mayAsk: true });
    this.#site.killAll();
    shift(-aheadMs);
  }

  /** A restore without --timeline takes the cluster, and no copy or abandoned past. */
  async #checkPresent({ mayAsk = false } = {}): Promise<void> {
    await this.#until('no archive', () => this.#isArchived());
    const taken = await archiveSource(this.#site.store, { to: 'latest' }).then(
      ({ identity }) => identity,
      (error: Error) => error.message,
    );
    if (taken === this.#present || (mayAsk && taken.includes('choose one with --timeline'))) return;
    throw new Error(`wrong timeline: the cluster is ${this.#present}, and a restore answers: ${taken}`);
  }

  async #work(): Promise<void> {
    const site = this.#site;
    const endMs = site.elapsedMs + WORK_MS_MIN + this.#random.integer(2 * WORK_MS_MIN);
    let addAtMs = this.#knobs.addsPartition && this.#restores === 0 ? endMs - this.#random.integer(WORK_MS_MIN) : Infinity;
    await this.#until('no archive', () => this.#isArchived());
    site.hasFaults = true;
    while (site.elapsedMs < endMs) {
      if (this.#random.integer(3) === 0) site.create();
      else void site.work();
      if (site.elapsedMs >= addAtMs) void site.cluster.addPartitions(0, this.#knobs.partitions + 1);
      if (site.elapsedMs >= addAtMs) addAtMs = Infinity;
      await site.step();
    }
    site.hasFaults = false;
  }

  async #isArchived(): Promise<boolean> {
    const { store } = this.#site;
    const timelines = store.objects.size === 0 ? [] : (await readCatalogue(store)).timelines;
    return timelines.some(({ timeline, ranges }) => this.#pasts.get(timeline) === this.#site.past && ranges.length > 0);
  }

  /** The archive promises each time of its ranges. */
  async #drawPoint(): Promise<RestorePoint & { readonly timeline: string; readonly untilMs: number }> {
    const { timelines } = await readCatalogue(this.#site.store);
    const margin = EDGE_MS + this.#knobs.skewMs;
    const ranges = timelines.flatMap(({ timeline, ranges: all }) => all.map((range) => ({ timeline, ...range })));
    const wide = ranges.filter(({ timeline, fromMs, untilMs }) => untilMs - fromMs > margin && !this.#rehearsals.has(timeline));
    const range = wide[this.#random.integer(wide.length)];
    if (range === undefined || this.#random.integer(4) === 0) return { timeline: this.#present, untilMs: 0 };
    const { timeline, fromMs, untilMs } = range;
    const to = untilMs - this.#random.integer(untilMs - fromMs - margin);
    // Most moments are quiet. Right before a follow-up or a command of another partition, something is under way.
    const isCaused = ({ recordType, valueType, sourcePosition }: AnyRecord): boolean =>
      recordType === 'COMMAND' && (sourcePosition > 0 || valueType === 'TIMELINE');
    const records = this.#pasts.get(timeline)?.records(1) ?? [];
    const busy = (records.findLast((record) => isCaused(record) && record.timestampMs <= to)?.timestampMs ?? 0) - 1;
    return { timeline, untilMs, to: busy > fromMs + margin && this.#random.integer(3) > 0 ? busy : to };
  }

  /** Resolves with the new timeline. */
  async #restore(): Promise<string> {
    const site = this.#site;
    const { cluster } = site;
    if (site.past === this.#pasts.get(this.#present)) this.#lostAtMs = site.elapsedMs;
    site.killAll();
    await cluster.scheduler.runFor(this.#knobs.skewMs + this.#random.integer(5_000));
    const point = await this.#drawPoint();
    const source = await archiveSource(site.store, point);
    // With few notes, the cut must read logs again.
    const cuts = await computeCut(source, () => () => undefined, 1 + this.#random.integer(20));
    const volume = { disk: createSimDisk(), stores: new SimStores() };
    const platform = createSimPlatform(cluster.scheduler, createSeededRandom(this.#random.uint32()), { foundDisk: volume.disk });
    volume.disk.makeDirectory(DATA);
    const target = { platform, openStore: (path: string) => volume.stores.open(path), path: DATA, version: 'simulated' };
    const folder = await writeRestoredFolder(source, cuts, { ...target, progress: () => () => undefined });
    const positions = new Map(folder.partitions.map(({ cut }) => [cut.source.partitionId, cut.position]));
    cluster.tell(0, `restored ${JSON.stringify(point)} at ${[...positions.values()].join(', ')}`);
    const former = this.#pasts.get(point.timeline) as Past;
    this.#checkCut(former, positions, point, this.#lostAtMs);
    site.past = former.upTo(positions);
    this.#pasts.set(folder.identity, site.past);
    this.#restores++;
    // The machine may lose power right after the restore.
    const durable = { disk: volume.disk.crash({ kind: 'none' }), stores: volume.stores.crash(() => 0) };
    await this.#checkStates(
      folder,
      durable.stores.crash(() => 0),
    );
    site.formerNodes.clear();
    cluster.mount(0, durable);
    cluster.replaceDisk(1);
    if (this.#restores === 1 && this.#random.integer(3) === 0) site.formerNodes.add(2);
    else cluster.replaceDisk(2);
    for (const node of cluster.nodes) cluster.start(node);
    return folder.identity;
  }

  /** Nothing newer than the wanted time is there, and all that was answered before it, as far as the clocks agree. */
  #checkCut(
    former: Past,
    positions: ReadonlyMap<number, number>,
    { to, untilMs }: RestorePoint & { untilMs: number },
    lostAtMs: number,
  ): void {
    const { skewMs, crashShare, storeFaultShare } = this.#knobs;
    const isCalm = crashShare === 0 && storeFaultShare === 0;
    const atEndMs = isCalm ? lostAtMs - LOSS_MS_MAX : 0;
    const keptMs = typeof to === 'number' ? Math.min(to, untilMs - EDGE_MS) - SIM_EPOCH_MS - skewMs - 1 : atEndMs;
    const lost = former.answered.find(({ partitionId, position, atMs }) => atMs < keptMs && position > (positions.get(partitionId) ?? 0));
    if (lost !== undefined) throw new Error(`answer lost: ${JSON.stringify(lost)} is before ${keptMs}`);
    if (typeof to !== 'number') return;
    for (const [id, position] of positions) {
      const commands = former.records(id).filter(({ recordType }) => recordType === 'COMMAND');
      const late = commands.findLast((command) => command.position <= position);
      if (late !== undefined && late.timestampMs > to)
        throw new Error(`too late: partition ${id} has ${late.position} of ${late.timestampMs}`);
      if (commands.some((command) => command.position > position && command.timestampMs <= to)) this.#movedCuts++;
    }
  }

  /** Each state is that of the original at its position. */
  async #checkStates({ partitions }: RestoredFolder, stores: SimStores): Promise<void> {
    for (const { cut, number, origin } of partitions) {
      const { partitionId: id } = cut.source;
      const config = engineConfigOf({ id, number, clusterId: 0, firstPartitionCount: this.#knobs.partitions });
      const { store } = orThrow(await stores.open(folderOf(partitionFolder(DATA, id), 'state', 0)));
      const { engine, pages } = orThrow(await StateMachine.load(config, store));
      const value = valueTypes.TIMELINE.codec.complete({ cutPosition: cut.position });
      const restored = {
        recordType: 'EVENT',
        valueType: 'TIMELINE',
        intent: 'RESTORED',
        position: origin.index + 1,
        key: engine.state.partition.lastKey,
        value,
      };
      if ((await stateDigest(engine.state, pages.pagedOutDigest)) !== (await this.#site.past.digest(config, restored as AnyRecord)))
        throw new Error(`wrong state: partition ${id} differs from the original at ${cut.position}`);
    }
  }

  /** Workers ask in vain for a while. */
  async #resume(): Promise<void> {
    const site = this.#site;
    await this.#insist('no deployment', () => site.deploy());
    for (const endMs = site.elapsedMs + this.#random.integer(1_500); site.elapsedMs < endMs; await site.step(300)) void site.work();
    for (let left = 1 + this.#random.integer(2); left > 0; left--) await this.#insist('resume refused', () => site.takeOver());
    const replicas = () => [...(site.cluster.process(0)?.member.replicas.byId.values() ?? [])];
    await this.#until('still paused', async () => {
      const paused = site
        .partitions()
        .filter(({ id }) => replicas().some(({ partition }) => partition.id === id && partition.status().isPaused));
      const resume = { valueType: 'TIMELINE', intent: 'RESUME', key: -1, value: valueTypes.TIMELINE.codec.initial } as const;
      for (const partition of paused) void site.submit(partition, resume);
      return replicas().every(({ partition }) => partition.status().isPaused !== true);
    });
    for (const node of site.formerNodes)
      if (!site.cluster.story.some((message) => message.includes(` ${node}: `) && message.includes('belongs to another cluster')))
        throw new Error(`not refused: broker ${node} has a disk of a former timeline`);
  }

  async #finish(): Promise<void> {
    const site = this.#site;
    for (let count = 0; count < 3; count++) site.create();
    // A signal may be on its way while no instance runs.
    for (let round = 0; round < 2; round++) {
      await site.cluster.scheduler.runFor(500);
      await this.#until(
        () => `never ends: ${instancesOf(site.past).running[0]}`,
        async () => {
          for (const partition of site.partitions()) void site.work(partition);
          return instancesOf(site.past).running.length === 0;
        },
      );
    }
    checkNumbers([...this.#pasts.values()]);
    for (const past of this.#pasts.values()) checkPause(past);
    checkOnce(site.past);
  }

  /** Repeats a call until it is accepted. */
  async #insist(problem: string, call: () => Promise<AnyRecord | true | undefined>): Promise<void> {
    let state: 'idle' | 'calling' | 'done' = 'idle';
    await this.#until(problem, async () => {
      if (state !== 'idle') return state === 'done';
      state = 'calling';
      void call().then((answer) => (state = answer === undefined ? 'idle' : 'done'));
      return false;
    });
  }

  async #until(problem: string | (() => string), isDone: () => Promise<boolean>): Promise<void> {
    const endMs = this.#site.elapsedMs + WAIT_MS_MAX;
    do {
      if (this.#site.elapsedMs > endMs) throw new Error(typeof problem === 'string' ? problem : problem());
      await this.#site.step(400);
    } while (!(await isDone()));
  }
}
