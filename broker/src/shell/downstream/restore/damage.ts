/**
 * Lets a restore from the archive go on when a chunk of log or a base (a full backup) turns out to be damaged while it is read. The restore
 * begins again, and treats that object as missing.
 */
import { type Damage, latestTime } from '../archive/catalogue.ts';
import { DamagedObject } from '../archive/format/objects.ts';
import type { ArchiveStore } from '../archive/stores/archive-store.ts';
import { type ArchiveSource, archiveSource, type RestorePoint } from './archive-source.ts';
import { computeCut } from './cut.ts';
import { RestoreError, timeText } from './source.ts';

/** Each damaged object costs one more attempt. The restore fails when it has met so many. */
const ATTEMPTS_MAX = 100;
const CHUNK_OR_PART = /^timelines\/(?<timeline>[^/]+)\/partitions\/\d+\/(?<kind>log|bases)\//;

/**
 * Calls `use` with the source of a point, and again without each damaged object that it meets. An older base takes the place of a damaged
 * one. Nothing replaces a chunk, so it rejects with the latest time that works, unless the point is `latest` or lies before the damage.
 */
export async function despiteDamage<T>(store: ArchiveStore, point: RestorePoint, use: (source: ArchiveSource) => Promise<T>): Promise<T> {
  const damage = new Map<string, string>();
  let cutShort: string | undefined;
  for (;;) {
    try {
      if (cutShort !== undefined && point.to !== 'latest') await checkReach(store, { ...point, timeline: cutShort }, damage);
      return await use(await archiveSource(store, point, damage));
    } catch (error) {
      if (!(error instanceof DamagedObject) || damage.has(error.key) || damage.size >= ATTEMPTS_MAX) throw error;
      const { timeline, kind } = CHUNK_OR_PART.exec(error.key)?.groups ?? {};
      if (kind === undefined) throw error;
      if (kind === 'log') cutShort = timeline;
      damage.set(error.key, `${error.message}. ${kind === 'log' ? 'The log ends before it' : 'This base is left out for an older one'}`);
    }
  }
}

/** Rejects unless the wanted time can do without the damaged chunks. */
async function checkReach(store: ArchiveStore, point: RestorePoint, damage: Damage): Promise<void> {
  const { timeline } = await archiveSource(store, { ...point, to: 'latest', ignoresClone: true }, damage);
  const to = latestTime(timeline, typeof point.to === 'number' ? point.to : Infinity);
  if (to !== undefined && to === point.to) return;
  // The log before that time may have further damage.
  if (to !== undefined) await computeCut(await archiveSource(store, { ...point, to }, damage), () => () => undefined);
  const remedy =
    to === undefined
      ? 'No earlier time can be restored'
      : `The latest time that can be restored without it is --to ${timeText(to)}. Or take all that fits together with --to latest`;
  throw new RestoreError([...damage.values(), remedy].join('\n'));
}
