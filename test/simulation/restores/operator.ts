/** The operator who runs a cluster, loses it and restores it, and the mistakes on the way. The product must survive or refuse each. */
import { readDispute } from '../../../broker/src/shell/downstream/archive/format/disputes.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { LOSS_MS_MAX } from '../world/archive-loss.ts';
import { PAST_OF_CLONE, SILENT_FORMER, TWO_PASTS } from '../world/exemptions.ts';
import type { Faults } from '../world/faults.ts';
import { SimBrokers, type Volume } from '../world/sim-brokers.ts';
import type { Exemption, Span, World } from '../world/world.ts';
import type { Past } from './past.ts';
import { type Point, type Restored, Restorer } from './restorer.ts';
import type { SimArchive } from './sim-archive.ts';
import { Site } from './site.ts';

/** Virtual milliseconds: the shortest time with clients in a timeline, and the time until a mistake is noticed. */
const WORK_MS_MIN = 2_000;
const MISTAKE_MS = 2_500;
/** A busy leader looks for foreign chunks every 10 s. */
const NOTICE_MS_MAX = 12_000;
/** More than the archive keeps, and less than a message lives. */
export const AHEAD_MS = 3 * 3_600_000;
const DAY_MS = 86_400_000;

export const MISTAKES = [
  // While the cluster runs.
  'rehearsal',
  'clone',
  'unmountedArchive',
  'oneClock',
  'allClocks',
  // After its loss.
  'repeatedRestore',
  'formerDisk',
  'formerClusterEarly',
  'repeatedResume',
  'formerClusterLate',
] as const;
type Mistake = (typeof MISTAKES)[number];

export interface OperatorKnobs {
  /** How much the clocks differ at most, in milliseconds. */
  readonly skewMs: number;
  /** Share of the instances that need several steps of the engine. */
  readonly wideShare: number;
  readonly addsPartition: boolean;
  /** Whether brokers or the store fail while clients work. */
  readonly hasFaults: boolean;
  /** How long the operator checks the data before the resume, in milliseconds. */
  readonly pauseMs: number;
  /** Whether wrong clocks are corrected by a reset of the log's time, and not by a restore. */
  readonly resetsLogTime: boolean;
  /** Whether each restore goes to a moment at which a command of a partition is under way, and not one in two. */
  readonly cutsBusy: boolean;
  /** How long a former cluster that is started too early runs before the resume, in milliseconds. */
  readonly formerRunsMs: number;
  /** Each is made at its first occasion. */
  readonly mistakes: readonly Mistake[];
}

export class Operator {
  readonly site: Site;
  readonly restorer: Restorer;
  readonly #world: World<SimBrokers>;
  readonly #faults: Faults;
  readonly #archive: SimArchive;
  readonly #knobs: OperatorKnobs;
  readonly #left: Set<Mistake>;
  readonly #skews: readonly number[];
  /** The timeline that is the cluster: the one that was resumed last. */
  #present = '';
  #addsPartition: boolean;
  /** The time that the operator wants back, because of a wrong clock. */
  #wanted: Point | undefined;

  constructor(world: World<SimBrokers>, faults: Faults, archive: SimArchive, knobs: OperatorKnobs) {
    this.#world = world;
    this.#faults = faults;
    this.#archive = archive;
    this.#knobs = knobs;
    this.#left = new Set(knobs.mistakes);
    this.#addsPartition = knobs.addsPartition;
    this.#skews = world.cluster.nodes.map(() => world.random.integer(knobs.skewMs + 1));
    this.site = world.add(new Site(world, world.cluster, archive, knobs.wideShare));
    this.restorer = new Restorer(world, archive, knobs.skewMs);
  }

  async found(): Promise<void> {
    const { site } = this;
    this.setClocks(0);
    this.#faults.begin(0);
    site.cluster.start(...site.cluster.nodes);
    await site.deploy();
    await this.#world.until(() => site.timeline !== '', 'no identity');
    this.#present = site.timeline;
    this.restorer.pasts.set(this.#present, site.past);
    await this.#archived(this.#present);
  }

  /** Clients work, first through the operator's mistakes and then through faults. */
  async work(): Promise<void> {
    const world = this.#world;
    this.site.load = 'all';
    if (this.#errs('clone')) await this.#clone();
    if (this.#errs('unmountedArchive')) await this.#unmount();
    if (this.#errs('rehearsal')) await this.#rehearse();
    if (this.#errs('oneClock')) await this.#setOneClock();
    if (this.#errs('allClocks')) await this.#setAllClocks();
    const [fromMs, forMs] = [world.nowMs, WORK_MS_MIN + world.random.integer(2 * WORK_MS_MIN)];
    const lastMs = world.random.integer(WORK_MS_MIN);
    this.#faults.begin(forMs);
    await world.work(forMs - lastMs);
    if (this.#addsPartition) void world.cluster.addPartitions(0, world.cluster.options.partitions + 1);
    this.#addsPartition = false;
    await world.work(lastMs);
    this.#faults.begin(0);
    if (this.#knobs.hasFaults) this.restorer.outages.push({ fromMs: fromMs - LOSS_MS_MAX, untilMs: world.nowMs });
  }

  /** All machines are lost. The cluster is restored to a time or to its end, checked, and resumed. */
  async recover(): Promise<void> {
    const [world, { site, restorer }] = [this.#world, this];
    const { cluster } = site;
    const lostAtMs = world.nowMs;
    site.load = 'none';
    cluster.stop(...cluster.nodes);
    const former = { past: site.past, volumes: cluster.nodes.map((node) => cluster.snapshot(node)), stale: [...site.formerNodes] };
    this.setClocks(0);
    await world.pass(this.#knobs.skewMs + world.random.integer(5_000));
    if (this.#errs('repeatedRestore')) {
      const copy = await this.#startCopy('first', await restorer.restore(this.#wanted ?? (await this.#drawPoint()), lostAtMs));
      copy.cluster.stop(...copy.cluster.nodes);
    }
    const restored = await restorer.restore(this.#wanted ?? (await this.#drawPoint()), lostAtMs);
    this.#wanted = undefined;
    const keepsDisk = former.stale.length === 0 && this.#errs('formerDisk');
    this.#boot(site, restored, keepsDisk);
    await site.deploy();
    // Workers ask in vain for a while.
    site.load = 'workers';
    await world.work(world.random.integer(WORK_MS_MIN));
    await world.pass(this.#knobs.pauseMs);
    const refusal = (line: string): boolean => line.includes(' 2: ') && line.includes('belongs to another cluster');
    if (keepsDisk) await world.until(() => cluster.story.some(refusal), 'not refused: broker 2 has a disk of a former timeline');
    site.load = 'none';
    if (this.#errs('formerClusterEarly')) await this.#bootFormerEarly(former);
    const resumes = this.#errs('repeatedResume') ? [site.resume(), site.resume()] : [];
    await world.settled(Promise.all(resumes), 'resume refused: it does not answer');
    await this.#insist('resume refused', () => site.resume());
    this.#present = restored.folder.identity;
    await this.#archived(this.#present);
    await this.#checkPresent();
    if (this.#errs('formerClusterLate')) await this.#bootFormerLate(former);
  }

  /** The clocks of a cluster keep their differences. */
  setClocks(aheadMs: number, cluster = this.#world.cluster): void {
    for (const [node, skewMs] of this.#skews.entries()) cluster.setClock(node, skewMs + aheadMs);
  }

  #errs(mistake: Mistake): boolean {
    if (!this.#left.delete(mistake)) return false;
    this.#world.mark(`mistake.${mistake}`);
    this.#world.cluster.tell(0, `THE OPERATOR ERRS: ${mistake}`);
    return true;
  }

  /** A restored copy runs beside the cluster with its flags, perhaps a day ahead. Its resume must be refused. */
  async #rehearse(): Promise<void> {
    const copy = await this.#startCopy('rehearsal', await this.restorer.restore(await this.#drawPoint(), this.#world.nowMs));
    await this.#isRefused(copy, 'a rehearsal was resumed beside the cluster');
    copy.cluster.stop(...copy.cluster.nodes);
  }

  /** Snapshots of all disks are started with the same flags, and get test instances. */
  async #clone(): Promise<void> {
    const [world, { site, restorer }] = [this.#world, this];
    const span = { fromMs: world.nowMs, untilMs: Infinity };
    // Only a quiet partition lets a clone write.
    site.load = world.anyOf(['none', 'none', 'all'] as const) ?? 'none';
    await world.work(world.random.integer(MISTAKE_MS));
    const volumes = site.cluster.nodes.map((node) => site.cluster.snapshot(node));
    const clone = this.#bootOther('clone', { past: site.past.fork(), volumes, stale: [...site.formerNodes] });
    const keys: string[] = [];
    this.#archive.written.set(clone, keys);
    clone.load = 'all';
    await world.work(world.random.integer(MISTAKE_MS));
    site.load = 'all';
    await world.work(MISTAKE_MS);
    clone.cluster.stop(...clone.cluster.nodes);
    clone.load = 'none';
    restorer.ignoresClone = !keys.some((key) => key.includes('/log/'));
    if (restorer.ignoresClone) return;
    world.mark('clonesThatWrote');
    for (const endMs = world.nowMs + NOTICE_MS_MAX; !site.archiveProblems.some((text) => text.includes('another past')); await world.work())
      if (world.nowMs > endMs) throw new Error('clone not noticed: it has written to the archive');
    await this.#restoreAfterClone(clone, span);
    // The remedy that the message names.
    this.#archive.store = this.#archive.newStore();
    await this.#restart();
    await this.#archived(this.#present);
  }

  /** The operator asks for the end, and then for the time that a refusal names. Only a partition without a note may be the clone's. */
  async #restoreAfterClone(clone: Site, span: Span): Promise<void> {
    const [world, { site, restorer }] = [this.#world, this];
    const dispute = await readDispute(this.#archive.store, this.#present);
    const write = (to: Point['to']): Promise<Restored | Error> =>
      restorer.write({ to, timeline: this.#present }).catch((error: Error) => error);
    let restored = await write('latest');
    const safe = restored instanceof Error ? /latest safe time is --to (\S+Z)/.exec(restored.message)?.[1] : undefined;
    if (safe !== undefined) {
      world.mark('restoresBeforeClone');
      restored = await write(Date.parse(safe));
    } else if (dispute !== undefined && !(restored instanceof Error))
      throw new Error('mixed pasts: a restore has ignored a note about a clone');
    const isExempt = (id: number, exemption: Exemption): boolean =>
      dispute?.positions.has(id) !== true && world.exempts(exemption, `the restore of partition ${id}`, world.nowMs, [span]);
    if (restored instanceof Error) {
      const id = /two pasts of partition (\d+)/.exec(restored.message)?.[1];
      if (id === undefined || !isExempt(Number(id), TWO_PASTS)) throw new Error(`not restorable: ${restored.message}`);
      return;
    }
    const notOfClone = await restorer.differing(restored, clone.past);
    for (const id of await restorer.differing(restored, site.past))
      if (notOfClone.includes(id) || !isExempt(id, PAST_OF_CLONE))
        throw new Error(`mixed pasts: partition ${id} does not have the state of the cluster`);
  }

  /** One broker's share is not mounted. A backup that succeeds must be restorable. */
  async #unmount(): Promise<void> {
    const [world, { site }] = [this.#world, this];
    const backUp = async (): Promise<string | undefined> => {
      const to = await site.backUp();
      if (typeof to === 'string') return to;
      await this.restorer.sourceOf({ to, timeline: this.#present }).catch((error: Error) => {
        throw new Error(`backup not restorable: ${error.message}`);
      });
      return undefined;
    };
    // If one broker leads all partitions, its folder has a whole backup.
    const leads = (node: number): number => site.cluster.replicas(node).filter((replica) => replica.status().role === 'leader').length;
    const node = world.anyOf(site.cluster.nodes.filter((one) => leads(one) < site.partitions().length)) ?? 0;
    site.unmounted.add(node);
    await world.work(world.random.integer(MISTAKE_MS));
    if ((await world.settled(backUp(), 'no backup: it does not answer')) !== undefined) world.mark('refusedBackups');
    site.unmounted.clear();
    await this.#insist('no backup', backUp);
  }

  /** The others outvote it. */
  async #setOneClock(): Promise<void> {
    const { cluster } = this.site;
    const node = this.#world.anyOf(cluster.nodes) ?? 0;
    const fromMs = this.#world.nowMs;
    cluster.setClock(node, this.#world.anyOf([-AHEAD_MS, AHEAD_MS]) ?? 0);
    await this.#world.work(MISTAKE_MS);
    this.setClocks(0);
    // Two brokers cannot outvote each other, and take the earlier time.
    this.restorer.wrongTimes.push({ fromMs, untilMs: this.#world.nowMs });
    await this.#world.work(LOSS_MS_MAX);
  }

  /** All clocks jump ahead. The operator resets the time of the log, or later restores a time before the jump. */
  async #setAllClocks(): Promise<void> {
    const [world, { site, restorer }] = [this.#world, this];
    await world.work(MISTAKE_MS + this.#knobs.skewMs);
    this.#wanted = this.#knobs.resetsLogTime ? undefined : await restorer.drawTime();
    const span = { fromMs: world.nowMs, untilMs: Infinity };
    restorer.wrongTimes.push(span);
    this.setClocks(AHEAD_MS);
    await world.work(MISTAKE_MS);
    if (this.#wanted !== undefined) {
      restorer.unwanted.add(this.#present);
      span.untilMs = world.nowMs;
      return;
    }
    this.setClocks(0);
    site.cluster.resetsLogTime = true;
    await this.#restart();
    const isRight = (id: number): boolean => (site.past.records(id).at(-1)?.timestampMs ?? 0) < SIM_EPOCH_MS + world.nowMs + AHEAD_MS / 2;
    await world.workUntil(() => site.past.partitionIds.every(isRight), 'the time of the log is not reset');
    span.untilMs = world.nowMs;
    await world.work(MISTAKE_MS + this.#knobs.skewMs);
    site.cluster.resetsLogTime = false;
    this.#wanted = world.random.integer(4) === 0 ? undefined : await restorer.drawTime(span.untilMs + this.#knobs.skewMs);
  }

  /** The machines that were given up run before the resume. */
  async #bootFormerEarly(former: Former): Promise<void> {
    const old = this.#bootOther('former', former);
    const [world, keys, fromMs] = [this.#world, [] as string[], this.#world.nowMs];
    this.#archive.written.set(old, keys);
    await old.deploy();
    await world.pass(this.#knobs.formerRunsMs);
    const silence = keys.some((key) => /\/(log|marks)\//.test(key)) ? [] : [{ fromMs, untilMs: world.nowMs }];
    if (silence.length > 0) for (const node of old.cluster.nodes) old.formerNodes.add(node);
    const resumedAtMs = world.nowMs;
    const isExempt = (): boolean => world.exempts(SILENT_FORMER, 'the resume', resumedAtMs, silence);
    if (!(await this.#isRefused(this.site, 'the restored cluster was resumed beside the former one', isExempt)))
      await world.until(() => old.cluster.ready.length === 0, 'replaced broker runs: it does not stop after the resume');
    old.cluster.stop(...old.cluster.nodes);
    former.volumes = old.cluster.nodes.map((node) => old.cluster.snapshot(node));
  }

  /** The same after the resume. No broker may take a call. */
  async #bootFormerLate(former: Former): Promise<void> {
    const old = this.#bootOther('former', former);
    const { nodes, switchedOff } = old.cluster;
    for (const node of nodes) old.formerNodes.add(node);
    await this.#world.until(() => {
      if (old.cluster.ready.length > 0) throw new Error(`replaced broker runs: broker ${old.cluster.ready[0]} takes calls`);
      return nodes.every((node) => switchedOff.has(node) || !former.volumes[node]?.disk.list('/data/partitions/1').length);
    }, 'replaced broker runs: it does not stop');
    old.cluster.stop(...nodes);
  }

  /** Throws unless the resume is refused for a second writer, or succeeds under an exemption. */
  async #isRefused(site: Site, problem: string, isExempt = (): boolean => false): Promise<boolean> {
    const { load } = this.site;
    // An idle cluster writes only marks, and the resume must notice those.
    this.site.load = 'none';
    const refusal = await this.#world.settled(site.resume(), `two clusters: the resume does not answer`);
    this.site.load = load;
    if (refusal?.includes('still write to the archive') === true) return true;
    if (refusal === undefined && isExempt()) return false;
    throw new Error(`two clusters: ${problem} (${refusal})`);
  }

  /** A restored copy writes to the archive, and is never resumed. */
  async #startCopy(name: string, restored: Restored): Promise<Site> {
    const copy = this.#newSite(name);
    this.setClocks(this.#world.random.integer(2) * DAY_MS, copy.cluster);
    this.restorer.unwanted.add(restored.folder.identity);
    this.#boot(copy, restored, false);
    await this.#archived(restored.folder.identity);
    await this.#checkPresent({ mayAsk: true });
    return copy;
  }

  #newSite(name: string): Site {
    const { cluster, random } = this.#world;
    const other = new SimBrokers(random.uint32(), cluster.options, { cluster, name });
    return this.#world.add(new Site(this.#world, other, this.#archive, this.#knobs.wideShare));
  }

  /** Broker 0 gets the restored folder, and the others get empty disks. */
  #boot(site: Site, { folder, volume }: Restored, keepsDisk: boolean): void {
    const { cluster } = site;
    site.past = this.restorer.pasts.get(folder.identity) as Past;
    site.formerNodes.clear();
    cluster.mount(0, volume);
    cluster.replaceDisk(1);
    if (keepsDisk) site.formerNodes.add(2);
    else cluster.replaceDisk(2);
    cluster.start(...cluster.nodes);
  }

  /** Starts disks on machines that reach the archive, but not the cluster. */
  #bootOther(name: string, { past, volumes, stale }: Former): Site {
    const other = this.#newSite(name);
    other.past = past;
    this.setClocks(0, other.cluster);
    for (const [node, volume] of volumes.entries()) other.cluster.mount(node, volume);
    other.cluster.start(...other.cluster.nodes.filter((node) => !stale.includes(node)));
    for (const node of stale) other.cluster.switchedOff.add(node);
    return other;
  }

  async #restart(): Promise<void> {
    const { cluster, formerNodes } = this.site;
    cluster.stop(...cluster.nodes);
    cluster.start(...cluster.nodes.filter((node) => !formerNodes.has(node)));
    await this.site.deploy();
  }

  async #drawPoint(): Promise<Point> {
    const { cutsBusy } = this.#knobs;
    const time = !cutsBusy && this.#world.random.integer(4) === 0 ? undefined : await this.restorer.drawTime(0, cutsBusy);
    return time ?? { timeline: this.#present, untilMs: 0 };
  }

  #archived(timeline: string): Promise<void> {
    return this.#world.until(() => this.restorer.isArchived(timeline), 'no archive');
  }

  /** A restore without --timeline takes the cluster, and no copy or abandoned past. */
  async #checkPresent({ mayAsk = false } = {}): Promise<void> {
    const taken = await this.restorer.sourceOf({ to: 'latest' }).then(
      ({ identity }) => identity,
      (error: Error) => error.message,
    );
    if (taken === this.#present || (mayAsk && taken.includes('choose one with --timeline'))) return;
    throw new Error(`wrong timeline: the cluster is ${this.#present}, and a restore answers: ${taken}`);
  }

  /** Repeats a command until it resolves with no problem. */
  async #insist(failure: string, command: () => Promise<string | undefined>): Promise<void> {
    let problem: string | undefined;
    await this.#world.until(
      async () => (problem = await command()) === undefined,
      () => `${failure}: ${problem}`,
    );
  }
}

/** The disks of a cluster, and its past. `stale`: the brokers whose disk is of an even earlier timeline. */
interface Former {
  readonly past: Past;
  volumes: readonly Volume[];
  readonly stale: readonly number[];
}
