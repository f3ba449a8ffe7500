/**
 * A standby's copy of all partitions of the cluster that it follows through the archive (the continuous backup). Each partition is seeded
 * from a base (a full backup), and its archived log is mirrored to the local disk. All partitions advance together from one consistent cut
 * to the next: a set of positions at which none has a command that its sender has not sent yet. A promotion turns the copy into a cluster
 * on a new timeline, a new history.
 */

import type { State } from '../../../core/engine/state/state.ts';
import type { LogRun } from '../archive/catalogue.ts';
import { getMark } from '../archive/format/marks.ts';
import { getDocument, putDocument } from '../archive/format/objects.ts';
import type { Promotion } from '../archive/format/promotions.ts';
import { listPartitions, type PartitionPlace, partitionFolder, readOwner, restoredIdentity } from '../archive/format/timelines.ts';
import { computeCut, deletedUpTo } from '../restore/cut.ts';
import { partitionCountOf } from '../restore/restored-partition.ts';
import { emptyPartition, RestoreError } from '../restore/source.ts';
import { deletePartition, newestBase, PartitionCopy, seedPartition } from './partition-copy.ts';
import { presentTimeline } from './present-timeline.ts';
import type { CopyRecord, Promoted, PromotionPlan, StandbyParts } from './standby-parts.ts';

const RECORD_KEY = 'copy.json';
/** Time between two checkpoints, in milliseconds. A restart applies the log behind the last one again. */
const CHECKPOINT_MS = 5_000;

/** Its methods must not be called concurrently. */
export class ClusterCopy {
  readonly #parts: StandbyParts;
  readonly #partitions = new Map<number, PartitionCopy>();
  #record: CopyRecord;
  /** The ends of the mirrors at the last consistent cut. Undefined: there has been none since a partition was opened. */
  #appliedEnds: string | undefined;
  #checkpointAtMs = 0;

  private constructor(parts: StandbyParts, record: CopyRecord) {
    this.#parts = parts;
    this.#record = record;
  }

  /** Goes on with the copy in the data folder, or begins one. Only a new one needs the archive. */
  static async load(parts: StandbyParts): Promise<ClusterCopy> {
    const { local, archive, platform, history } = parts;
    if (history !== undefined) platform.disk.makeDirectory(history.folder);
    const found = await getDocument<CopyRecord>(local, RECORD_KEY);
    if (found !== undefined) return new ClusterCopy(parts, found);
    const { clusterId, firstPartitionCount } = await readOwner(archive, () => undefined);
    const timeline = await presentTimeline(archive, parts.timeline);
    const successor = restoredIdentity(timeline, platform.random);
    return new ClusterCopy(parts, { clusterId, firstPartitionCount, timeline, successor, seeds: {} });
  }

  get record(): CopyRecord {
    return this.#record;
  }

  /** The partitions that the cluster has at the cut, by id. One that is being added may be missing. */
  get partitions(): readonly PartitionCopy[] {
    return this.#ids.flatMap((id) => this.#partitions.get(id) ?? []);
  }

  /** The copy has all work older than this. Milliseconds since 1970; undefined while it is at no consistent cut. */
  get untilMs(): number | undefined {
    return this.#appliedEnds === undefined ? undefined : Math.min(...this.partitions.map(({ untilMs }) => untilMs));
  }

  /** Whether every partition of the cluster has a copy, and each copy's state passes a test. */
  every(test: (state: State) => boolean): boolean {
    const { partitions } = this;
    return partitions.length === this.#ids.length && partitions.every(({ state }) => test(state));
  }

  /** Copies new log and the bases of new partitions from the archive. Resolves with whether there is more. */
  async fetch(): Promise<boolean> {
    await this.#open();
    await this.#seedNew();
    const found = await Promise.all([...this.#partitions.values()].map(async (copy) => ({ copy, ...(await copy.mirror.findNew()) })));
    // Fetch all partitions up to the same time. The log of one that ran ahead of the others would be read again in each round.
    const horizonMs = Math.min(...found.flatMap(({ chunks, rest }) => (rest === 'more' ? (chunks.at(-1)?.untilMs ?? []) : [])));
    const broken: PartitionCopy[] = [];
    for (const { copy, chunks, rest } of found) {
      const count = chunks.findLastIndex(({ untilMs }) => untilMs <= horizonMs) + 1;
      if (!(await copy.mirror.copy(chunks.slice(0, count))) || (rest === 'gap' && count === chunks.length)) broken.push(copy);
    }
    for (const copy of broken) await this.#bridgeGap(copy);
    return broken.length > 0 || horizonMs < Number.POSITIVE_INFINITY;
  }

  /** Applies the fetched log up to the newest consistent cut, if there is one. It does not use the archive. */
  async apply(): Promise<void> {
    await this.#open();
    try {
      await this.#advance();
      if (await this.#forgetDeleted()) await this.#advance();
      const { clock } = this.#parts.platform;
      if (clock.monotonicMs() < this.#checkpointAtMs) return;
      for (const copy of this.#partitions.values()) await copy.checkpoint(this.#partitions.size);
      this.#checkpointAtMs = clock.monotonicMs() + CHECKPOINT_MS;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Gives up the copy, and begins one of another timeline. */
  async follow(timeline: string): Promise<void> {
    for (const id of Object.keys(this.#record.seeds)) await this.#forget(Number(id));
    await this.#save({ timeline });
  }

  /** Decides that the new timeline begins at the present cut. Afterwards, only {@link promote} may be called. */
  async plan(promotion: Promotion): Promise<PromotionPlan> {
    const { untilMs: newestMs = 0 } = this;
    const { clusterId, firstPartitionCount, seeds } = this.#record;
    // A partition that was being added begins empty, and partition 1 repeats its steps.
    for (const id of this.#ids) if (seeds[id] === undefined) await this.#seed(id, undefined);
    const cuts = this.partitions.map(({ cut }) => cut);
    const staysPaused = this.partitions.some(({ state }) => state.timeline.isPaused);
    const times = { nowMs: this.#parts.platform.clock.nowMs(), newestMs };
    const start = { clusterId, firstPartitionCount, ...times, staysPaused, promotion: promotion.isPlanned ? 'PLANNED' : 'FORCED' } as const;
    const plan = { promotion: { ...promotion, cutPositions: cuts.map(({ position }) => position) }, start, cuts };
    await this.#save({ plan });
    return plan;
  }

  /** Makes the data folder that of a broker on the new timeline, and closes the copy. It can be repeated after a crash. */
  async promote(plan: PromotionPlan): Promise<Promoted> {
    const { clusterId, firstPartitionCount, timeline: formerTimeline, seeds } = this.#record;
    let level = 0;
    try {
      for (const id of Object.keys(seeds).map(Number)) if (id > plan.cuts.length) await this.#forget(id);
      await this.#open();
      for (const [index, point] of plan.cuts.entries()) {
        const copy = this.#partitions.get(index + 1) as PartitionCopy;
        await copy.promote(point, { ...plan, start: { ...plan.start, isMetered: this.#parts.archive.isMetered } });
        level = Math.max(level, copy.state.partition.level);
      }
    } finally {
      await this.close();
    }
    const { promotion, start } = plan;
    const promoted = {
      clusterId,
      firstPartitionCount,
      formerTimeline,
      promotion,
      level,
      untilMs: start.newestMs,
      isPaused: start.staysPaused,
    };
    await this.#parts.publish(promoted);
    return promoted;
  }

  async close(): Promise<void> {
    const open = [...this.#partitions.values()];
    this.#partitions.clear();
    this.#appliedEnds = undefined;
    await Promise.all(open.map((copy) => copy.close()));
  }

  get #ids(): readonly number[] {
    const first = this.#partitions.get(1);
    return Array.from({ length: first === undefined ? 1 : partitionCountOf(first.state, this.#record) }, (_, index) => index + 1);
  }

  async #advance(): Promise<void> {
    const copies = [...this.#partitions.values()];
    const ends = copies.map(({ mirror }) => mirror.lastPosition).join();
    if (ends === this.#appliedEnds || this.#missingId !== undefined) return;
    if (copies.some(({ id, mirror }) => mirror.lastPosition < (this.#record.seeds[id]?.lastPosition ?? 0))) return;
    const length = Math.max(...this.#partitions.keys());
    const partitions = Array.from({ length }, (_, index) => this.#partitions.get(index + 1)?.source ?? emptyPartition(index + 1));
    const source = { partitions, deletion: this.#deletion, toMs: undefined, earliestMs: 0, keepsUnprocessed: false };
    const cuts = await computeCut(source, () => () => undefined).catch((error: unknown) => {
      // No cut exists yet. Bases are taken at different times, and the newest one fits only when the other logs have come as far.
      if (!(error instanceof RestoreError)) throw error;
    });
    for (const cut of cuts ?? []) await this.#partitions.get(cut.source.partitionId)?.advance(cut);
    this.#appliedEnds = cuts === undefined ? undefined : ends;
  }

  get #deletion(): State['removal']['deletion'] {
    return this.#partitions.get(1)?.state.removal.deletion;
  }

  /** Resolves with whether there were copies of partitions that the cluster has deleted. */
  async #forgetDeleted(): Promise<boolean> {
    // One without a seed position has begun empty, for a promotion.
    const deleted = Object.entries(this.#record.seeds).filter(
      ([id, { lastPosition }]) => lastPosition > 0 && lastPosition < deletedUpTo(this.#deletion, Number(id)),
    );
    // After a crash, partition 1 must not go back to where it needs them.
    if (deleted.length > 0) await this.#partitions.get(1)?.checkpoint(this.#partitions.size);
    for (const [id] of deleted) await this.#forget(Number(id));
    return deleted.length > 0;
  }

  /** A partition that must have a base, and has none. */
  get #missingId(): number | undefined {
    const isAdding = this.#partitions.get(1)?.state.partition.addition?.isComplete === false;
    return this.#ids.find(
      (id) => !this.#partitions.has(id) && !(isAdding && id > (this.#deletion?.partitionCount ?? this.#record.firstPartitionCount)),
    );
  }

  async #open(): Promise<void> {
    for (const [name, seed] of Object.entries(this.#record.seeds)) {
      const id = Number(name);
      if (this.#partitions.has(id)) continue;
      this.#appliedEnds = undefined;
      this.#partitions.set(id, await PartitionCopy.open(this.#parts, this.#record, id, seed));
    }
  }

  async #seedNew(): Promise<void> {
    const { archive } = this.#parts;
    const { timeline } = this.#record;
    const places = await listPartitions(archive, timeline);
    for (const place of places) {
      if (this.#partitions.has(place.partitionId)) continue;
      // The log of a deleted partition stays for weeks, and must not be listed in each round.
      const deleted = deletedUpTo(this.#deletion, place.partitionId);
      const run = deleted > 0 && ((await getMark(place))?.position ?? 0) <= deleted ? undefined : await newestBase(place);
      if (run !== undefined && run.lastPosition > deleted) await this.#seed(place.partitionId, run);
    }
    // A folder that is not mounted must not look like an archive without news.
    const missing = places.length === 0 ? 1 : this.#missingId;
    if (missing !== undefined)
      throw new RestoreError(
        `the archive ${archive.location} has no base of partition ${missing} in timeline ${timeline}: check that it is the --archive of the cluster, and see 'millrace backup list'`,
      );
  }

  async #seed(id: number, run: LogRun | undefined): Promise<void> {
    await this.#forget(id);
    const seed = await seedPartition(this.#parts, this.#record, id, run);
    await this.#save({ seeds: { ...this.#record.seeds, [id]: seed } });
    await this.#open();
    this.#parts.log.info({ partition: id, timeline: this.#record.timeline }, 'the standby has loaded a base');
  }

  /** The copy stays as it is until there is a base behind the gap. */
  async #bridgeGap({ id, mirror }: PartitionCopy): Promise<void> {
    const run = await newestBase(this.#placeOf(id));
    if (run !== undefined && run.bases[0].firstLogPosition > mirror.lastPosition + 1) return this.#seed(id, run);
    throw new RestoreError(
      `the log of partition ${id} behind position ${mirror.lastPosition} is missing or damaged in the archive ${this.#parts.archive.location}: run 'millrace backup', and the standby goes on from that base`,
    );
  }

  async #forget(id: number): Promise<void> {
    const { local } = this.#parts;
    const { [id]: seed, ...seeds } = this.#record.seeds;
    await this.#partitions.get(id)?.close();
    this.#partitions.delete(id);
    this.#appliedEnds = undefined;
    if (seed !== undefined) await this.#save({ seeds });
    deletePartition(this.#parts, id);
    for await (const { key } of local.list(partitionFolder(this.#placeOf(id)))) await local.delete([key]);
  }

  #placeOf(partitionId: number): PartitionPlace {
    return { store: this.#parts.archive, timeline: this.#record.timeline, partitionId };
  }

  async #save(changes: Partial<CopyRecord>): Promise<void> {
    const record = { ...this.#record, ...changes };
    await putDocument(this.#parts.local, RECORD_KEY, record);
    this.#record = record;
  }
}
