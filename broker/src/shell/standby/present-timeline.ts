/** Finds the timeline on which the cluster of an archive runs now. */
import { getMark } from '../archive/format/marks.ts';
import { getPromotion } from '../archive/format/promotions.ts';
import { listTimelines } from '../archive/format/timelines.ts';
import type { ArchiveStore } from '../archive/stores/archive-store.ts';
import { RestoreError } from '../restore/source.ts';

/** Promotions that are followed from one timeline. */
const SUCCESSORS_MAX = 1_000;

/** `from`: where the search begins; default: at the timeline that was written last. The result may have no objects yet. */
export async function presentTimeline(store: ArchiveStore, from?: string): Promise<string> {
  let timeline = from ?? (await writtenLast(store));
  for (let count = 0; count < SUCCESSORS_MAX; count++) {
    const promotion = await getPromotion(store, timeline);
    if (promotion?.state !== 'promoted') break;
    timeline = promotion.successor;
  }
  return timeline;
}

async function writtenLast(store: ArchiveStore): Promise<string> {
  let last: { readonly timeline: string; readonly untilMs: number } | undefined;
  for (const timeline of await listTimelines(store)) {
    const untilMs = (await getMark({ store, timeline, partitionId: 1 }))?.untilMs ?? 0;
    if (last === undefined || untilMs > last.untilMs) last = { timeline, untilMs };
  }
  if (last === undefined) throw new RestoreError(`the archive ${store.location} is empty: start the brokers with it as their --archive`);
  return last.timeline;
}
