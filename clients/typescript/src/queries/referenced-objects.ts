/** Asks which objects of the codec a cluster needs. */
import { type Duration, parseDuration } from '../values/duration.ts';
import { askRest, type RestSettings } from './rest-calls.ts';

/** Least deadline of a page, for which each partition reads its whole state, ms. */
const PAGE_MS = 600_000;
/** A broker remembers so many digits of the id of a released object. */
const PREFIX_DIGITS = 12;

/** Which objects of the codec a cluster needs now, and has needed within some time. */
export interface ReferencedObjects {
  /** Whether a running instance, a buffered message or a schedule refers to the object. */
  has(id: string): boolean;
  /** Whether a reference to it has ended within the time, so that a backup may need it. */
  had(id: string): boolean;
  /** How far back `had` knows, ms. It is less than the time after a restore, a removed partition or a lost history, and at most 400 days. */
  readonly recordedMs: number;
  /** What `clusterIdentity` gives for the searched clusters and their fleet. */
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
  // In this order, a reference that moves between partitions meanwhile is among the released ones.
  await readPages(0, present, slow);
  const { recordedMs, identities } = await readPages(withinMs, released, slow);
  return { has: (id) => present.has(id), had: (id) => released.has(id.slice(0, PREFIX_DIGITS)), recordedMs, clusterIdentities: identities };
}

/** Returns the first page. */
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
