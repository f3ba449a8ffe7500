/** Faults of a restore that the simulation must find, each with the invariants that it may break. */
import { fence } from '../../../broker/src/app/parts/fence.ts';
import { Timeline } from '../../../broker/src/core/engine/state/timeline.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { putRetentionNotes } from '../../../broker/src/shell/downstream/archive/format/retention-notes.ts';
import { Archiver } from '../../../broker/src/shell/downstream/archive/writing/archiver.ts';
import { BaseSchedule } from '../../../broker/src/shell/downstream/archive/writing/base-schedule.ts';
import { SoleWriter } from '../../../broker/src/shell/downstream/archive/writing/sole-writer.ts';
import { Takeover } from '../../../broker/src/shell/downstream/archive/writing/takeover.ts';
import { RestoredState } from '../../../broker/src/shell/downstream/restore/restored-state.ts';
import { PartitionLoop } from '../../../broker/src/shell/partition/replica/leader/partition-loop.ts';
import { method, type PlantedMember, replacing, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { Restorer } from './restorer.ts';
import { Site } from './site.ts';
import { type Fixed, runSeed } from './world.ts';

export interface PlantedRestoreBug extends Bug {
  readonly knobs?: Fixed;
  readonly member: PlantedMember;
}

/** The shortest run: one restore from a folder, without faults and mistakes. */
const PLAIN: Fixed = {
  ...{ partitions: 2, restores: 1, isMetered: false, skewMs: 0, crashShare: 0, storeFaultShare: 0 },
  ...{ wideShare: 0, addsPartition: false, pauseMs: 0, mistakes: [] },
};
const ONE_BASE = { baseIntervalMs: 86_400_000, keepLogMs: 3_600_000, keepBasesMs: 3_600_000, backlogBytesMax: 2 ** 30 };

const { submitInternal } = PartitionLoop.prototype;
const { apply, replay } = RestoredState.prototype;

function forgetCause(this: PartitionLoop, command: AnyCommand): void {
  submitInternal.call(this, { ...command, cause: undefined });
}

function keepKeys(this: RestoredState, events: readonly AnyRecord[]): Promise<void> {
  return apply.call(
    this,
    events.map((event) => (event.intent === 'RESTORED' ? { ...event, key: this.state.partition.lastKey } : event)),
  );
}

function loseNoTime(this: RestoredState, events: readonly AnyRecord[]): Promise<void> {
  return apply.call(
    this,
    events.map((event) => (event.valueType === 'TIMELINE' ? { ...event, value: { ...event.value, lostUntil: 0 } } : event)),
  );
}

async function dropFollowUps(this: RestoredState, ...parameters: Parameters<typeof replay>): ReturnType<typeof replay> {
  return { ...(await replay.apply(this, parameters)), commands: [] };
}

/** As a restore that takes the timeline with the newest time stamp. */
const writtenLast = method(Restorer.prototype, 'sourceOf', async function (sound, point) {
  if (point.timeline !== undefined) return sound(point);
  const sources = await Promise.all([...this.pasts.keys()].map((timeline) => sound({ ...point, timeline })));
  return sources.reduce((newest, source) => (source.newestMs > newest.newestMs ? source : newest));
});

const ignoringPause = method(BaseSchedule.prototype, 'look', (sound, end) => {
  const isPaused = Object.getOwnPropertyDescriptor(Timeline.prototype, 'isPaused') ?? {};
  Object.defineProperty(Timeline.prototype, 'isPaused', { get: () => false });
  sound(end);
  Object.defineProperty(Timeline.prototype, 'isPaused', isPaused);
});

/** The system clock paces the archiver, and the retention reads notes by which all time up to that clock has passed. */
const agingByClock = method(Site.prototype, 'archiverParts', (sound, node, assembly) => {
  const parts = sound(node, assembly);
  const { store, platform, settings } = parts;
  const nowMs = (): number => platform.clock.nowMs();
  const get = async (key: string): Promise<Uint8Array | undefined> => {
    const [, timeline, id] = /^timelines\/(.*)\/partitions\/(\d+)\/retention\.json$/.exec(key) ?? [];
    const moments = [nowMs() - settings.keepLogMs, nowMs()].map((timeMs) => ({ timeMs, passedMs: timeMs }));
    if (timeline !== undefined)
      await putRetentionNotes({ store, timeline, partitionId: Number(id) }, { moments, ended: {}, deletedBefore: 0 });
    return store.get(key);
  };
  return { ...parts, store: { ...store, get }, platform: { ...platform, clock: { nowMs, monotonicMs: nowMs } } };
});

export const plantedBugs: readonly PlantedRestoreBug[] = [
  {
    name: 'a cut by time stamps',
    breaks: /^(never ends|lost or doubled)/,
    knobs: { ...PLAIN, partitions: 3, skewMs: 1_500, restores: 2 },
    member: [PartitionLoop.prototype, 'submitInternal', { value: forgetCause }],
  },
  { name: 'no jump of keys', breaks: /^used twice: key/, knobs: PLAIN, member: [RestoredState.prototype, 'apply', { value: keepKeys }] },
  { name: 'no lost time', breaks: /^wrong lost time/, knobs: PLAIN, member: [RestoredState.prototype, 'apply', { value: loseNoTime }] },
  {
    name: 'a resume records no successor',
    breaks: /^wrong timeline/,
    knobs: PLAIN,
    member: [Takeover.prototype, 'run', { value: () => Promise.resolve(undefined) }],
  },
  { name: 'no pause', breaks: /^not paused/, knobs: PLAIN, member: [Timeline.prototype, 'isPaused', { get: () => false }] },
  {
    name: 'follow-up commands behind the cut are dropped',
    breaks: /^never ends: wide/,
    knobs: { ...PLAIN, wideShare: 1, cutsBusy: true },
    member: [RestoredState.prototype, 'replay', { value: dropFollowUps }],
  },
  {
    name: 'the past of a clock that was ahead is the newest',
    breaks: /^wrong timeline/,
    knobs: { ...PLAIN, mistakes: ['allClocks'], resetsLogTime: false },
    member: writtenLast,
  },
  { name: 'a rehearsal is the newest', breaks: /^wrong timeline/, knobs: { ...PLAIN, mistakes: ['rehearsal'] }, member: writtenLast },
  {
    name: 'a resume ignores brokers that still write',
    breaks: /^two clusters/,
    knobs: { ...PLAIN, mistakes: ['formerClusterEarly'], formerRunsMs: 2_000 },
    member: method(Archiver.prototype, 'takeOver', (sound) => sound().then(() => undefined)),
  },
  {
    name: 'replaced brokers do not look at the archive',
    breaks: /^replaced broker runs/,
    knobs: { ...PLAIN, mistakes: ['formerClusterLate'] },
    member: method(Site.prototype, 'partsOf', (sound, node) => sound(node).filter((part) => part !== fence)),
  },
  {
    name: 'a leader does not look for foreign chunks',
    breaks: /^(clone not noticed|mixed pasts)/,
    knobs: { ...PLAIN, mistakes: ['clone'] },
    member: replacing(SoleWriter.prototype, 'checkChunks', () => Promise.resolve()),
  },
  {
    name: 'each leader confirms a backup in its own store',
    breaks: /^backup not restorable/,
    knobs: { ...PLAIN, mistakes: ['unmountedArchive'] },
    member: replacing(Archiver.prototype, 'confirmShared', () => Promise.resolve()),
  },
  {
    name: 'a cut ends at the first record from the future',
    breaks: /^answer lost/,
    knobs: { ...PLAIN, mistakes: ['allClocks'], resetsLogTime: true, settings: ONE_BASE },
    member: method(Restorer.prototype, 'sourceOf', async (sound, point) => {
      const source = await sound(point);
      return { ...source, partitions: source.partitions.map((partition) => ({ ...partition, resetPosition: 0 })) };
    }),
  },
  {
    name: 'a paused cluster deletes the timeline that it came from',
    breaks: /^deleted before the resume/,
    knobs: { ...PLAIN, settings: { ...ONE_BASE, keepLogMs: 2_000, keepBasesMs: 2_000 }, pauseMs: 6_000 },
    member: ignoringPause,
  },
  {
    name: 'the retention counts by the system clock',
    breaks: /^deleted early/,
    knobs: { ...PLAIN, mistakes: ['allClocks'], settings: { ...ONE_BASE, baseIntervalMs: 1_000, keepLogMs: 6_000, keepBasesMs: 6_000 } },
    member: agingByClock,
  },
];

export function runSound({ knobs }: PlantedRestoreBug, seed: number): Promise<Outcome> {
  return runSeed(seed, knobs);
}

export function runPlanted(bug: PlantedRestoreBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
