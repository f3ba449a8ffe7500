/**
 * Asks a cluster which offloaded values it still refers to. The payload codec moves large variables into an object store, and leaves a
 * reference in the broker. An object may be deleted only when neither the cluster nor a backup needs it.
 */
import { type Duration, parseDuration } from '../values/duration.ts';
import { askRest, type RestSettings } from './rest-calls.ts';

/** Least deadline of a page, for which each partition reads its whole state, ms. */
const PAGE_MS = 600_000;
/** For an object that is no longer referenced, a broker remembers only this many leading digits of the id. */
const PREFIX_DIGITS = 12;

/** Which objects of the codec a cluster needs now, and has needed within some time. */
export interface ReferencedObjects {
  /** Whether a running instance, a buffered message or a schedule refers to the object. */
  has(id: string): boolean;
  /** Whether the last reference to the object ended within the requested time, so that a backup may still need it. */
  had(id: string): boolean;
  /**
   * How far back `had` is reliable, ms. At most 400 days, and shorter than requested after a restore, a removed partition or a lost
   * history.
   */
  readonly recordedMs: number;
  /** The unique ids of the searched clusters and of their fleet, as `client.clusterIdentity` returns them. */
  readonly clusterIdentities: readonly string[];
}

interface Page {
  readonly ids: readonly string[];
  readonly hasMore: boolean;
  readonly recordedMs: number;
  readonly identities: readonly string[];
}

export async function referencedObjects(within: Duration, settings: RestSettings): Promise<ReferencedObjects> {
  const withinMs = Math.max(1, Math.ceil(parseDuration(within)));
  const slow = { ...settings, deadlineMs: Math.max(settings.deadlineMs, PAGE_MS) };
  const [present, released] = [new Set<string>(), new Set<string>()];
  // Read the present references first. One that moves between partitions meanwhile is then found among the released ones.
  await readPages(0, present, slow);
  const { recordedMs, identities } = await readPages(withinMs, released, slow);
  return { has: (id) => present.has(id), had: (id) => released.has(id.slice(0, PREFIX_DIGITS)), recordedMs, clusterIdentities: identities };
}

/** Adds the ids of all pages to `into`, and returns the first page for its metadata. */
async function readPages(releasedWithinMs: number, into: Set<string>, settings: RestSettings): Promise<Page> {
  let first: Page | undefined;
  for (let after: string | undefined; ;) {
    const answer = await askRest({ method: 'POST', path: '/millrace/v1/referenced-objects', body: { after, releasedWithinMs } }, settings);
    const page = answer.body as Page;
    first ??= page;
    for (const id of page.ids) into.add(id);
    if (!page.hasMore) return first;
    after = page.ids.at(-1);
  }
}
