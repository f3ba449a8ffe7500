/**
 * Finds the timeline that a standby should follow. A timeline is one unbroken history of a cluster in its archive, and each restore or
 * promotion begins a successor.
 */
import { readOwner } from '../archive/format/timelines.ts';
import type { ArchiveStore } from '../archive/stores/archive-store.ts';
import { openQuestion, successorsOf, unreplacedTimelines } from '../archive/succession.ts';
import { RestoreError } from '../restore/source.ts';

/** `from`: where the search begins; needed if several timelines have no successor. The result may have no objects yet. */
export async function presentTimeline(store: ArchiveStore, from?: string): Promise<string> {
  const timeline = from ?? (await onlyTimeline(store));
  return (await successorsOf(store, timeline)).at(-1) ?? timeline;
}

async function onlyTimeline(store: ArchiveStore): Promise<string> {
  const open = await unreplacedTimelines(store, (await readOwner(store, () => undefined)).identity);
  if (open.length > 1) throw new RestoreError(openQuestion(store, open));
  if (open[0] === undefined) throw new RestoreError(`the archive ${store.location} is empty: start the brokers with it as their --archive`);
  return open[0];
}
