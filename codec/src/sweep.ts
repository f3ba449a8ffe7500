/** Deletes the stored objects to which nothing refers any more. */
import {
  type Client,
  checkNames,
  type Duration,
  MillraceError,
  parseDuration,
  type ReferencedObjects,
  type SearchResult,
} from '@millrace/client';
import { MEMBER } from './envelope.ts';
import { askStore } from './errors.ts';
import { founderOf } from './store-marks.ts';
import type { ListedObject, SweepableStore } from './stores.ts';

/** A younger object may belong to a command that is under way. In milliseconds. */
const AGE_MS_MIN = 3_600_000;
/** A history that is further behind may lack references. In milliseconds. */
const BEHIND_MS_MAX = 60_000;
/** Messages come whole, and a page has a limit of bytes. */
const MESSAGES_PER_PAGE = 4;
const WITH_ENVELOPE = { $like: `*${MEMBER}*` };

/** Options of `sweep`. */
export interface SweepOptions {
  /** An object is kept for this time after its write, and after the end of its last reference. At least one hour. */
  readonly olderThan: Duration;
  /** Only count. Default: false. */
  readonly dryRun?: boolean | undefined;
  /** Declares that only this cluster uses the store: it replaces the marks of others, whose objects count as unused. Default: false. */
  readonly adopt?: boolean | undefined;
}

/** Numbers of objects. */
export interface SweepResult {
  /** In a dry run: those that would be deleted. */
  readonly deleted: number;
  readonly deletedBytes: number;
  /** Kept, because something refers to them. */
  readonly referenced: number;
  /** Kept, because they were written or referred to within `olderThan`. */
  readonly young: number;
  /** Kept, because the cluster's record of references does not go back for all of `olderThan`, as after a restore. Absent if none. */
  readonly unproven?: number;
}

type Fate = 'referenced' | 'young' | 'unproven' | 'deleted';

const ADOPT = 'If only this cluster uses it, sweep once with --adopt (the option adopt)';

/**
 * Deletes the objects that no running work has referred to for `olderThan` and that the history does not show, so every backup of that
 * time keeps its objects. Rejects before it deletes anything if the client may not read everything, if a partition or cluster is missing,
 * if the history is off or behind, or if the store may be another cluster's.
 */
export async function sweep(client: Client, store: SweepableStore, options: SweepOptions): Promise<SweepResult> {
  checkNames('options of sweep', options, { olderThan: true, dryRun: true, adopt: true });
  const ageMs = parseDuration(options.olderThan);
  if (!(ageMs >= AGE_MS_MIN)) throw new RangeError(`Expected an age of at least 1h, but got ${options.olderThan}`);
  const untilMs = Date.now() - ageMs;
  const needed = await neededObjects(client, ageMs);
  const shown = await idsInHistory(client);
  const fateOf = ({ id, writtenAtMs }: ListedObject): Fate => {
    if (needed.has(id) || shown.has(id)) return 'referenced';
    if (writtenAtMs > untilMs || needed.had(id)) return 'young';
    return needed.recordedMs < ageMs ? 'unproven' : 'deleted';
  };
  const signs: Signs = {
    isKnown: ({ id }) => needed.has(id) || needed.had(id) || shown.has(id),
    isDoomed: (object) => fateOf(object) === 'deleted',
  };
  const isOwn = options.adopt === true || (await provesOwner(client, store, needed.clusterIdentities, signs));
  const counts = { deleted: 0, deletedBytes: 0, referenced: 0, young: 0, unproven: 0 };
  await askStore('object', async () => {
    if (isOwn && options.dryRun !== true) await mark(store, needed.clusterIdentities, options.adopt === true);
    for await (const object of store.list()) {
      const fate = fateOf(object);
      counts[fate] += 1;
      if (fate !== 'deleted') continue;
      if (options.dryRun !== true) await store.delete(object.id);
      counts.deletedBytes += object.bytes;
    }
  });
  const { unproven, ...usual } = counts;
  return unproven > 0 ? counts : usual;
}

type Signs = Readonly<Record<'isKnown' | 'isDoomed', (object: ListedObject) => boolean>>;

/** Whether the store is that of the clusters `own`. It rejects unless it is, or the doubt is harmless because nothing would be deleted. */
async function provesOwner(client: Client, store: SweepableStore, own: readonly string[], { isKnown, isDoomed }: Signs): Promise<boolean> {
  const marks = await askStore('object', async () => (await store.clusterMarks?.list()) ?? []);
  const others = marks.filter((identity) => !own.includes(identity));
  const foreign = others.filter((identity) => !own.map(founderOf).includes(founderOf(identity)));
  if (foreign.length > 0) throw refusal(`the store has another cluster's mark: ${foreign.join(', ')}. ${ADOPT}`);
  if (others.length > 0) {
    if (!(await hasAny(store, isDoomed))) return false;
    throw refusal(`a restore has split this cluster from ${others.join(', ')}, which has used the store and may still run. ${ADOPT}`);
  }
  // Ids are random, so one known id shows that this cluster uses the store.
  if (marks.length > 0 || (await hasAny(store, isKnown))) return true;
  const { value: instances } = await client.instances.search({ pageSize: 1 }).pages().next();
  if (!instances?.items.length) throw refusal('it has no instance, so this may be another cluster');
  if (await hasAny(store, isDoomed)) throw refusal(`it knows no object of this store, which may be another cluster's. ${ADOPT}`);
  return false;
}

function hasAny(store: SweepableStore, fits: (object: ListedObject) => boolean): Promise<boolean> {
  return askStore('object', async () => {
    for await (const object of store.list()) if (fits(object)) return true;
    return false;
  });
}

async function mark({ clusterMarks }: SweepableStore, own: readonly string[], isAdopted: boolean): Promise<void> {
  if (clusterMarks === undefined) return;
  const marks = await clusterMarks.list();
  for (const identity of own.filter((one) => !marks.includes(one)))
    await clusterMarks.add(identity).catch((error: unknown) => {
      // A role that may only list and delete can sweep, too.
      if (isAdopted) throw error;
    });
  if (isAdopted) for (const identity of marks.filter((one) => !own.includes(one))) await clusterMarks.remove(identity);
}

async function neededObjects(client: Client, withinMs: number): Promise<ReferencedObjects> {
  try {
    return await client.referencedObjects(withinMs);
  } catch (error) {
    if (MillraceError.is(error) && (error.code === 'NOT_FOUND' || error.code === 'UNIMPLEMENTED'))
      throw refusal(`it does not say which objects it needs: upgrade its brokers, and keep their history on (${error.message})`);
    throw error;
  }
}

async function idsInHistory(client: Client): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  const scan = (text: string | null | undefined): void => {
    // A part of a string would keep the whole text in memory.
    for (const [, id = ''] of text?.matchAll(/"([0-9a-f]{32})"/g) ?? []) ids.add(Buffer.from(id, 'hex').toString('hex'));
  };
  for await (const { variables } of all(client.messages.search({ filter: { variables: WITH_ENVELOPE }, pageSize: MESSAGES_PER_PAGE })))
    scan(variables);
  for await (const { value } of all(client.journalEntries.search({ filter: { value: WITH_ENVELOPE } }))) scan(value);
  for await (const { value, isTruncated, variableKey } of all(client.variables.search({ filter: { value: WITH_ENVELOPE } })))
    scan(isTruncated === true ? (await client.variables.get(variableKey)).value : value);
  return ids;
}

async function* all<T>(search: SearchResult<T>): AsyncGenerator<T> {
  for await (const { items, behindMs = 0, missingClusters = [] } of search.pages()) {
    if (missingClusters.length > 0) throw refusal(`cluster ${missingClusters[0]?.clusterId} is missing`);
    if (behindMs > BEHIND_MS_MAX) throw refusal(`its history is ${Math.round(behindMs / 1_000)} s behind`);
    yield* items;
  }
}

function refusal(problem: string): MillraceError {
  return new MillraceError('FAILED_PRECONDITION', `Expected a cluster that shows all references, but ${problem}. Nothing was deleted`);
}
