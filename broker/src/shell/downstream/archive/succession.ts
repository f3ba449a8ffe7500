/**
 * Finds the current timeline in an archive. A timeline is one unbroken history of a cluster: a restore or the promotion of a standby begins
 * a new one, and writes a promotion document that names it as the successor of the old one. Only those documents count. Time stamps do not:
 * a clock may have been wrong, and a trial restore is newer than the cluster that it copies.
 */
import { DamagedObject } from './format/objects.ts';
import { getPromotion } from './format/promotions.ts';
import { isSameCluster, listTimelines, timelineFolder } from './format/timelines.ts';
import type { ArchiveStore } from './stores/archive-store.ts';

/** Longest chain of successors that is followed. */
const SUCCESSORS_MAX = 1_000;

type OnDamage = (message: string) => void;

/** The chain of successors of `timeline`, the current one last. They may have no objects yet. A damaged promotion ends the list. */
export async function successorsOf(store: ArchiveStore, timeline: string, onDamage?: OnDamage): Promise<readonly string[]> {
  const found: string[] = [];
  while (found.length < SUCCESSORS_MAX) {
    const promotion = await getPromotion(store, found.at(-1) ?? timeline).catch((error: unknown): undefined => {
      if (!(error instanceof DamagedObject)) throw error;
      onDamage?.(error.message);
    });
    if (promotion?.state !== 'promoted' || found.includes(promotion.successor)) break;
    found.push(promotion.successor);
  }
  return found;
}

/** The timelines of the cluster with `identity` that no other one in the archive has replaced. With several, it is open which one counts. */
export async function unreplacedTimelines(store: ArchiveStore, identity: string, onDamage?: OnDamage): Promise<readonly string[]> {
  const written: string[] = [];
  for (const timeline of await listTimelines(store))
    if (isSameCluster(timeline, identity) && (await hasObjects(store, timeline))) written.push(timeline);
  const open: string[] = [];
  for (const timeline of written)
    if (!(await successorsOf(store, timeline, onDamage)).some((later) => written.includes(later))) open.push(timeline);
  // Two restored clusters that were resumed at once can name each other as successors. Then all timelines are candidates.
  return open.length > 0 ? open : written;
}

/** What to tell a reader who has not named one of these timelines. */
export function openQuestion({ location }: ArchiveStore, timelines: readonly string[]): string {
  return `the archive ${location} does not say which of the timelines ${timelines.join(', ')} is the cluster: choose one with --timeline, by 'millrace backup list'. If the cluster runs, 'millrace admin resume' records it`;
}

async function hasObjects(store: ArchiveStore, timeline: string): Promise<boolean> {
  for await (const _ of store.list(timelineFolder(timeline))) return true;
  return false;
}
