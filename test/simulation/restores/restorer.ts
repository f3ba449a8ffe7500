/** Does what `millrace restore` does, and checks the result against what the clients were told and the brokers have committed. */
import { partitionFolder } from '../../../broker/src/app/data-folder.ts';
import { type RestoredFolder, writeRestoredFolder } from '../../../broker/src/app/restore/restored-folder.ts';
import { LOSSES_LEVEL } from '../../../broker/src/core/engine/upgrade/applier-levels.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { UNTIL_RESUME } from '../../../broker/src/core/protocol/values/timeline.ts';
import { readCatalogue } from '../../../broker/src/shell/downstream/archive/catalogue.ts';
import { archiveSource, type RestorePoint } from '../../../broker/src/shell/downstream/restore/archive-source.ts';
import { computeCut } from '../../../broker/src/shell/downstream/restore/cut.ts';
import { orThrow } from '../../../broker/src/shell/downstream/restore/restored-state.ts';
import type { RestoreSource } from '../../../broker/src/shell/downstream/restore/source.ts';
import { folderOf } from '../../../broker/src/shell/partition/replica/raft/raft-file.ts';
import { engineConfigOf } from '../../../broker/src/shell/partition/replica/state/log-and-state.ts';
import { stateDigest } from '../../../broker/src/shell/partition/replica/state/state-digest.ts';
import { StateMachine } from '../../../broker/src/shell/partition/replica/state/state-machine.ts';
import { SimStores } from '../../../broker/src/shell/partition/replica/testing/sim-stores.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { createSimDisk } from '../../../broker/src/shell/platform/simulated/sim-disk.ts';
import { createSimPlatform } from '../../../broker/src/shell/platform/simulated/sim-platform.ts';
import { LOSS_MS_MAX } from '../world/archive-loss.ts';
import { ARCHIVE_BEHIND } from '../world/exemptions.ts';
import type { SimBrokers, Volume } from '../world/sim-brokers.ts';
import type { Span, World } from '../world/world.ts';
import type { Past } from './past.ts';
import type { SimArchive } from './sim-archive.ts';

const DATA = '/data';
/** So near to the ends of a range, the log that a consistent cut needs may be missing. In milliseconds. */
const EDGE_MS = 1_100;
/** The former cluster may have run so long after the end of its archive, in milliseconds. */
const UNARCHIVED_MS = 60_000;

/** `untilMs`: the end of the range that `to` lies in. */
export type Point = RestorePoint & { readonly timeline: string; readonly untilMs: number };

/** A data folder for broker 0. */
export interface Restored {
  readonly folder: RestoredFolder;
  readonly volume: Volume;
  readonly positions: ReadonlyMap<number, number>;
}

export class Restorer {
  /** By timeline, the oldest first. */
  readonly pasts = new Map<string, Past>();
  /** Timelines that the operator never wants back: rehearsals. */
  readonly unwanted = new Set<string>();
  /** The operator names no time at which the clocks were wrong. */
  readonly wrongTimes: Span[] = [];
  /** The times in which brokers or the store have failed. */
  readonly outages: Span[] = [];
  /** The operator knows that no clone has written log, whatever a clone has noted. */
  ignoresClone = false;
  readonly #world: World<SimBrokers>;
  readonly #archive: SimArchive;
  readonly #skewMs: number;

  constructor(world: World<SimBrokers>, archive: SimArchive, skewMs: number) {
    this.#world = world;
    this.#archive = archive;
    this.#skewMs = skewMs;
  }

  /** Planted bugs replace it. */
  sourceOf(point: RestorePoint): Promise<RestoreSource> {
    return archiveSource(this.#archive.store, { ...point, ignoresClone: this.ignoresClone });
  }

  async isArchived(timeline: string): Promise<boolean> {
    const { store } = this.#archive;
    const timelines = store.objects.size === 0 ? [] : (await readCatalogue(store)).timelines;
    return timelines.some((one) => one.timeline === timeline && one.ranges.length > 0);
  }

  /** The archive promises each time of its ranges. Resolves with undefined if it has none that is wide enough. */
  async drawTime(fromMsMin = 0, isBusy = false): Promise<Point | undefined> {
    const { random, nowMs } = this.#world;
    const margin = EDGE_MS + this.#skewMs;
    const timelines = (await readCatalogue(this.#archive.store)).timelines.filter(({ timeline }) => !this.unwanted.has(timeline));
    const ranges = timelines.flatMap(({ timeline, ranges: all }) =>
      all.map(({ fromMs, untilMs }) => ({
        timeline,
        fromMs: Math.max(fromMs + margin, SIM_EPOCH_MS + fromMsMin),
        untilMs: Math.min(untilMs, SIM_EPOCH_MS + nowMs + this.#skewMs),
      })),
    );
    const range = this.#world.anyOf(ranges.filter(({ fromMs, untilMs }) => untilMs > fromMs));
    if (range === undefined) return undefined;
    const { timeline, fromMs, untilMs } = range;
    const any = isBusy ? untilMs : untilMs - random.integer(untilMs - fromMs);
    // Most moments are quiet. Right before a follow-up or a command of another partition, something is under way.
    const isCaused = ({ recordType, valueType, sourcePosition }: AnyRecord): boolean =>
      recordType === 'COMMAND' && (sourcePosition > 0 || valueType === 'TIMELINE');
    const records = this.pasts.get(timeline)?.records(1) ?? [];
    const busy = (records.findLast((record) => isCaused(record) && record.timestampMs <= any)?.timestampMs ?? 0) - 1;
    const to = busy > fromMs && (isBusy || random.integer(3) > 0) ? busy : any;
    const isWrong = this.wrongTimes.some((span) => span.fromMs <= to - SIM_EPOCH_MS && to - SIM_EPOCH_MS <= span.untilMs + this.#skewMs);
    return isWrong ? undefined : { timeline, untilMs, to };
  }

  /** Restores a point, and begins the past of the new timeline. `lostAtMs`: until then the source has run. */
  async restore(point: Point, lostAtMs: number): Promise<Restored> {
    const restored = await this.write(point).catch((error: Error) => {
      throw error.name === 'TypeError' ? error : new Error(`not restorable: ${error.message}`);
    });
    const former = this.pasts.get(point.timeline) as Past;
    this.#checkCut(former, restored.positions, point, lostAtMs);
    const [wrong] = await this.differing(restored, former);
    if (wrong !== undefined)
      throw new Error(`wrong state: partition ${wrong} differs from the original at ${restored.positions.get(wrong)}`);
    this.pasts.set(restored.folder.identity, former.upTo(restored.positions));
    this.#world.mark('restores');
    if (restored.positions.get(1) !== 0 && restored.positions.get(2) === 0) this.#world.mark('emptyPartitions');
    return restored;
  }

  /** Only writes the folder. Rejects as the command does. */
  async write(point: RestorePoint): Promise<Restored> {
    const { random, cluster } = this.#world;
    const source = await this.sourceOf(point);
    // With few notes, the cut must read logs again.
    const cuts = await computeCut(source, () => () => undefined, 1 + random.integer(20));
    const [disk, stores] = [createSimDisk(), new SimStores()];
    const platform = createSimPlatform(cluster.scheduler, createSeededRandom(random.uint32()), { foundDisk: disk });
    disk.makeDirectory(DATA);
    const target = { platform, openStore: (path: string) => stores.open(path), path: DATA, version: 'simulated' };
    const folder = await writeRestoredFolder(source, cuts, { ...target, progress: () => () => undefined });
    const positions = new Map(folder.partitions.map(({ cut }) => [cut.source.partitionId, cut.position]));
    cluster.tell(0, `RESTORED ${JSON.stringify(point)} AT ${[...positions.values()].join(', ')} AS ${folder.identity}`);
    // The machine may lose power right after the restore.
    return { folder, positions, volume: { disk: disk.crash({ kind: 'none' }), stores: stores.crash(() => 0) } };
  }

  /** The ids of the partitions whose state is not that of a past at their position. */
  async differing({ folder, volume, positions }: Restored, past: Past): Promise<readonly number[]> {
    const [stores, original] = [volume.stores.crash(() => 0), past.upTo(positions)];
    const ids: number[] = [];
    for (const { cut, number, origin } of folder.partitions) {
      const { partitionId: id } = cut.source;
      const config = engineConfigOf({ id, number, clusterId: 0, firstPartitionCount: this.#world.cluster.options.partitions });
      const { store } = orThrow(await stores.open(folderOf(partitionFolder(DATA, id), 'state', 0)));
      const { engine, pages } = orThrow(await StateMachine.load(config, store));
      // A partition that is being added has neither its level nor schedules yet.
      // A partition that is restored without a record has no level yet, and no schedule that could have lost a time.
      if (engine.state.partition.level >= LOSSES_LEVEL) this.#checkLostUntil(engine.state.timeline.lostUntil, cut.timeMs);
      // The end of the lost time and the jump of the keys are the restore's own, and no part of the past.
      const value = valueTypes.TIMELINE.codec.complete({ cutPosition: cut.position, lostUntil: engine.state.timeline.lostUntil });
      const place = { position: origin.index + 1, key: engine.state.partition.lastKey };
      const restored = (cutKey: number): AnyRecord =>
        ({ recordType: 'EVENT', valueType: 'TIMELINE', intent: 'RESTORED', ...place, value: { ...value, cutKey } }) as AnyRecord;
      if ((await stateDigest(engine.state, pages.pagedOutDigest())) !== (await original.digest(config, restored))) ids.push(id);
    }
    return ids;
  }

  /** Schedules leave out at least the minute after the cut. If that is not over, they leave out all times until the resume. */
  #checkLostUntil(lostUntil: number, cutMs: number): void {
    if (lostUntil !== UNTIL_RESUME && (lostUntil < cutMs + UNARCHIVED_MS || lostUntil > SIM_EPOCH_MS + this.#world.nowMs))
      throw new Error(`wrong lost time: it ends at ${lostUntil}, and the cut is at ${cutMs}`);
  }

  /** Nothing newer than the wanted time is there, and all that was answered before it, as far as the clocks agree. */
  #checkCut(former: Past, positions: ReadonlyMap<number, number>, { to, untilMs }: Point, lostAtMs: number): void {
    const keptMs = typeof to === 'number' ? Math.min(to, untilMs - EDGE_MS) - SIM_EPOCH_MS - this.#skewMs - 1 : lostAtMs - LOSS_MS_MAX;
    // Only the end of the archive can be behind, and only by an outage that lasted until the loss.
    const outages = typeof to === 'number' ? [] : this.outages.filter((outage) => outage.untilMs >= keptMs);
    for (const answered of former.answered) {
      if (answered.atMs >= keptMs || answered.position <= (positions.get(answered.partitionId) ?? 0)) continue;
      if (!this.#world.exempts(ARCHIVE_BEHIND, `command ${answered.position} of partition ${answered.partitionId}`, answered.atMs, outages))
        throw new Error(`answer lost: ${JSON.stringify(answered)} is before ${keptMs}`);
    }
    if (typeof to !== 'number') return;
    for (const [id, position] of positions) {
      const commands = former.records(id).filter(({ recordType }) => recordType === 'COMMAND');
      const late = commands.findLast((command) => command.position <= position);
      if (late !== undefined && late.timestampMs > to)
        throw new Error(`too late: partition ${id} has ${late.position} of ${late.timestampMs}`);
      // The cut has left out commands from before the wanted time, for the sake of consistency.
      if (commands.some((command) => command.position > position && command.timestampMs <= to)) this.#world.mark('movedCuts');
    }
  }
}
