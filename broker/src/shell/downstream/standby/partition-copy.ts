/**
 * The state and the SQLite history of one partition at a standby, which follows a cluster through its archive. The copy is seeded from a
 * base (a full backup), and then applies the archived log. It advances only to consistent cuts, positions that fit those of the other
 * partitions, so nothing is ever undone.
 */
import type { State } from '../../../core/engine/state/state.ts';
import { beginsLog, FIRST_POSITION } from '../../partition/replica/raft/raft-entries.ts';
import { folderOf } from '../../partition/replica/raft/raft-file.ts';
import { type LogRun, runsOf } from '../archive/catalogue.ts';
import { type Base, completeBases } from '../archive/format/bases.ts';
import { type LogChunk, listChunks } from '../archive/format/log-chunks.ts';
import type { PartitionPlace } from '../archive/format/timelines.ts';
import { databasePath, emptyDatabase } from '../read-model/copy/database-files.ts';
import type { ReadModelWriter } from '../read-model/read-model-writer.ts';
import { TIME_PER_WRITE_TIME } from '../read-model/retention-schedule.ts';
import { sourceOf } from '../restore/archive-source.ts';
import type { PartitionCut } from '../restore/cut.ts';
import { addLog, endHistory, openWriter } from '../restore/restored-history.ts';
import { beginTimeline, configOf } from '../restore/restored-partition.ts';
import { RestoredState } from '../restore/restored-state.ts';
import { EMPTY_BASE, emptyPartition, type PartitionSource } from '../restore/source.ts';
import { LogMirror } from './log-mirror.ts';
import type { CopyRecord, CutPoint, PromotionPlan, Seed, StandbyParts } from './standby-parts.ts';

/** Time that one checkpoint may spend on the retention of the history, in milliseconds. It grows with the writes since the last one. */
const RETENTION_MS_MIN = 500;
const RETENTION_MS_MAX = 5_000;

const noProgress = (): void => undefined;

/** The newest base whose log the archive has, together with that log: a "run" of chunks without a gap. */
export async function newestBase(place: PartitionPlace): Promise<(LogRun & { readonly bases: readonly [Base] }) | undefined> {
  const bases = await completeBases(place, () => undefined);
  const chunks: LogChunk[] = [];
  for await (const chunk of listChunks(place)) chunks.push(chunk);
  const run = runsOf(chunks, bases, []).findLast((one) => one.bases.length > 0);
  return run && { ...run, bases: [run.bases.at(-1) as Base] };
}

export function deletePartition({ platform, partitionFolder, history }: StandbyParts, partitionId: number): void {
  platform.disk.removeDirectory(partitionFolder(partitionId));
  if (history !== undefined) emptyDatabase(history.folder, partitionId);
}

/** Loads the base of a run in place of what the data folder has of a partition. Without a run, the partition is empty. */
export async function seedPartition(parts: StandbyParts, record: CopyRecord, partitionId: number, run: LogRun | undefined): Promise<Seed> {
  const { platform, archive: store, history } = parts;
  const source = run === undefined ? emptyPartition(partitionId) : sourceOf({ store, timeline: record.timeline, partitionId }, run, false);
  const directory = parts.partitionFolder(partitionId);
  deletePartition(parts, partitionId);
  platform.disk.makeDirectory(directory);
  const open = () => parts.openStore(folderOf(directory, 'state', 0));
  await (await RestoredState.from(source.bases[0] ?? EMPTY_BASE, configOf(record, partitionId), open, noProgress)).close();
  const { firstLogPosition = FIRST_POSITION, lastLogPosition } = run?.bases[0] ?? {};
  const hasHistory = history !== undefined && (source.histories.length > 1 || beginsLog(firstLogPosition));
  if (hasHistory) await source.histories.at(-1)?.write(databasePath(history.folder, partitionId), noProgress);
  return { firstPosition: Math.min(firstLogPosition, lastLogPosition ?? firstLogPosition), lastPosition: lastLogPosition ?? 0, hasHistory };
}

/** It must be closed. After an error it must be opened anew, because it may have applied a part of a step. */
export class PartitionCopy {
  readonly id: number;
  readonly mirror: LogMirror;
  readonly #parts: StandbyParts;
  readonly #restored: RestoredState;
  #history: ReadModelWriter | undefined;
  #cut: CutPoint;
  /** All events up to here are applied. */
  #endPosition = 0;
  #writingMs = 0;

  private constructor(parts: StandbyParts, id: number, mirror: LogMirror, restored: RestoredState) {
    this.id = id;
    this.mirror = mirror;
    this.#parts = parts;
    this.#restored = restored;
    this.#cut = { position: restored.storedPosition, timeMs: 0, term: 0 };
  }

  static async open(parts: StandbyParts, record: CopyRecord, partitionId: number, seed: Seed): Promise<PartitionCopy> {
    const mirror = await LogMirror.load({ store: parts.archive, timeline: record.timeline, partitionId }, parts.local, seed.firstPosition);
    const config = configOf(record, partitionId);
    const restored = await RestoredState.load(config, () => parts.openStore(folderOf(parts.partitionFolder(partitionId), 'state', 0)));
    const copy = new PartitionCopy(parts, partitionId, mirror, restored);
    try {
      await copy.#openHistory(seed, config.partition);
      return copy;
    } catch (error) {
      await copy.close();
      throw error;
    }
  }

  get state(): State {
    return this.#restored.state;
  }

  get cut(): CutPoint {
    return this.#cut;
  }

  get hasHistory(): boolean {
    return this.#history !== undefined;
  }

  /** The copy has all work older than this. Milliseconds since 1970. */
  get untilMs(): number {
    return this.#endPosition >= this.mirror.lastPosition ? this.mirror.untilMs : this.#cut.timeMs;
  }

  /** The log behind the present state. */
  get source(): PartitionSource {
    const { position, timeMs, term } = this.#cut;
    return { ...this.mirror.source({ ...EMPTY_BASE, position, timeMs, causes: this.state.timeline.causes }), term };
  }

  async advance(cut: PartitionCut): Promise<void> {
    const { position, timeMs, term } = cut;
    const { endPosition } = await this.#restored.replay(cut, noProgress);
    [this.#cut, this.#endPosition] = [{ position, timeMs, term }, endPosition];
    const history = this.#history;
    if (history === undefined || history.position >= endPosition) return;
    const { clock } = this.#parts.platform;
    const startMs = clock.monotonicMs();
    await addLog(history, cut.source, { endPosition, term }, noProgress);
    this.#writingMs += clock.monotonicMs() - startMs;
  }

  /** Makes state and history durable, and deletes the log and the history that are not needed any more. */
  async checkpoint(partitionCount: number): Promise<void> {
    const { platform, history } = this.#parts;
    const { position } = this.#cut;
    if (position > this.#restored.storedPosition) await this.#restored.store(position);
    await this.mirror.deleteBefore(Math.min(this.#restored.durablePosition, (await this.#history?.checkpoint()) ?? position));
    if (history === undefined) return;
    const endMs =
      platform.clock.monotonicMs() + Math.min(RETENTION_MS_MAX, Math.max(RETENTION_MS_MIN, TIME_PER_WRITE_TIME * this.#writingMs));
    this.#writingMs = 0;
    while ((await this.#history?.deleteOld(history.keep, this.untilMs, partitionCount)) && platform.clock.monotonicMs() < endMs);
  }

  /** Ends the followed log at `point`, and begins the new log (timeline) of the promoted cluster. */
  async promote(point: CutPoint, { start, promotion }: PromotionPlan): Promise<void> {
    const { platform, openStore, partitionFolder } = this.#parts;
    const base = { ...EMPTY_BASE, position: Math.min(point.position, this.#cut.position) };
    const cut = { ...point, source: this.mirror.source(base), base, keptPosition: point.position };
    const target = { platform, openStore, directory: partitionFolder(this.id), identity: promotion.successor, advanceOf: () => noProgress };
    const restored = await beginTimeline(this.#restored, cut, start, target);
    const history = this.#history;
    if (history === undefined || history.position === restored.origin.index) return;
    // The history of a base can be ahead of its state. Its rows cannot be undone, so it is dropped then.
    await (history.position > restored.endPosition ? this.#dropHistory() : endHistory(history, restored, noProgress));
  }

  async close(): Promise<void> {
    await Promise.all([this.#restored.close(), this.#history?.close()]);
  }

  async #openHistory({ hasHistory }: Seed, number: number): Promise<void> {
    const { history } = this.#parts;
    if (history === undefined) return;
    this.#history = hasHistory ? await openWriter(databasePath(history.folder, this.id), number) : undefined;
    if (this.#history === undefined || (this.#history.position + 1 < this.source.firstPosition && !beginsLog(this.source.firstPosition)))
      await this.#dropHistory();
  }

  /** A history that cannot be continued must not keep the instances from running. */
  async #dropHistory(): Promise<void> {
    const { history, log } = this.#parts;
    await this.#history?.close();
    this.#history = undefined;
    if (history !== undefined) emptyDatabase(history.folder, this.id);
    log.warn(
      { partition: this.id },
      "the standby has no history, so a promotion begins one without the finished instances. If the cluster has a SQLite history, run 'millrace backup', and start the standby with an empty data folder",
    );
  }
}
