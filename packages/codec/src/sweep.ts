/**
 * The garbage collection of the codec's object store: deletes the offloaded values to which nothing refers any more.
 *
 * A reference is a JSON "envelope" with the id of an object. It can be in the broker's state, in its history (the read model), or outside
 * of the cluster, as in an outbox row. Writers leave "marks" in the store that name their cluster, or say that outside references exist.
 * The sweep reads them, and refuses to delete objects that someone else may need.
 */
import { type Client, type Duration, MillraceError, parseDuration, type SearchResult } from '@millrace/client';
import { checkNames } from '@millrace/client/internal';
import { MEMBER } from './envelope.ts';
import { askStore } from './errors.ts';
import { OUTSIDE_MARKS } from './outside-marks.ts';
import { founderOf } from './store-marks.ts';
import type { ListedObject, SweepableStore } from './stores.ts';
import { warnOfFailedMark } from './warning.ts';

/** A younger object may belong to a command that is under way. In milliseconds. */
const AGE_MS_MIN = 3_600_000;
/** A history that is further behind may lack references. In milliseconds. */
const BEHIND_MS_MAX = 60_000;
/** A search returns messages with all their variables, and a page is limited in bytes. */
const MESSAGES_PER_PAGE = 4;
const WITH_ENVELOPE = { $like: `*${MEMBER}*` };
const ID = /\b[0-9a-f]{32}\b/g;
/** An export may escape the quote before an id, as `\u0022` or `%22`. */
const EXPORTED_ID = /[0-9a-f]{32}(?![0-9a-f])/gi;

/** Options of `sweep`. */
export interface SweepOptions {
  /** An object is kept for this time after its write, and after the end of its last reference. At least one hour. */
  readonly olderThan: Duration;
  /** Only count. Default: false. */
  readonly dryRun?: boolean | undefined;
  /**
   * Declares that the other clusters which have used the store are gone for good. A sweep that removes their marks warns and deletes
   * nothing. Later ones take their objects for unused, unless such a cluster has written or swept since. Default: false.
   */
  readonly adopt?: boolean | undefined;
  /**
   * Texts with envelopes outside of the cluster, such as outbox rows and dead letters. Their objects are kept. Required for a store that
   * those have marked; an empty list declares that none are left. A text with NUL is refused: it was decoded in the wrong encoding.
   */
  readonly keep?: readonly string[] | AsyncIterable<string> | undefined;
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
  /** Kept, because the cluster's record of references does not go back for all of `olderThan`, as after an upgrade. Absent if none. */
  readonly unproven?: number;
}

type Fate = 'referenced' | 'young' | 'unproven' | 'deleted';

const ADOPT = 'If only this cluster uses it, and is no rehearsal of a restore, sweep once with --adopt (the option adopt)';

/**
 * Deletes the objects that no running work has referred to for `olderThan` and that the history does not show, so every backup of that
 * time keeps its objects. Rejects before it deletes anything if the client may not read everything, if a partition or cluster is missing,
 * if the history is off or behind, or if the store may be another cluster's.
 */
export async function sweep(client: Client, store: SweepableStore, options: SweepOptions): Promise<SweepResult> {
  checkNames('options of sweep', options, { olderThan: true, dryRun: true, adopt: true, keep: true });
  const ageMs = parseDuration(options.olderThan);
  if (!(ageMs >= AGE_MS_MIN)) throw new RangeError(`Expected an age of at least 1h, but got ${options.olderThan}`);
  const untilMs = Date.now() - ageMs;
  // Read the outside references first: an outbox row that is sent meanwhile is then found in the cluster.
  const kept = await idsInTexts(checkedTexts(options.keep ?? []), EXPORTED_ID);
  const needed = await client.referencedObjects(ageMs);
  const shown = await idsInTexts(textsInHistory(client), ID);
  const own = needed.clusterIdentities;
  const canJudge = !(options.adopt === true && (await adopt(store, own, options.dryRun === true)));
  const fateOf = ({ id, writtenAtMs }: ListedObject): Fate => {
    if (needed.has(id) || shown.has(id) || kept.has(id)) return 'referenced';
    if (writtenAtMs > untilMs || needed.had(id)) return 'young';
    return canJudge && needed.recordedMs >= ageMs ? 'deleted' : 'unproven';
  };
  const signs: Signs = {
    isKnown: ({ id }) => needed.has(id) || needed.had(id) || shown.has(id),
    isDoomed: (object) => fateOf(object) === 'deleted',
  };
  if (canJudge && options.adopt !== true) {
    if (options.dryRun !== true) await markIfUsed(store, own, signs);
    await expectOwner(client, store, own, signs);
  }
  if (options.keep === undefined) await expectNoOutsiders(store, signs);
  const counts = { deleted: 0, deletedBytes: 0, referenced: 0, young: 0, unproven: 0 };
  await askStore('object', async () => {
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

/** Rejects unless the store is that of the clusters `own`, or the doubt is harmless because nothing would be deleted. */
async function expectOwner(client: Client, store: SweepableStore, own: readonly string[], { isKnown, isDoomed }: Signs): Promise<void> {
  const marks = await marksOf(store);
  const others = marks.filter((identity) => !own.includes(identity));
  const foreign = others.filter((identity) => !own.map(founderOf).includes(founderOf(identity)));
  if (foreign.length > 0) throw refusal(`the store has another cluster's mark: ${foreign.join(', ')}. ${ADOPT}`);
  if (others.length > 0) {
    if (!(await hasAny(store, isDoomed))) return;
    throw refusal(`a restore has split this cluster from ${others.join(', ')}, which has used the store and may still run. ${ADOPT}`);
  }
  // Ids are random, so one known id shows that this cluster uses the store.
  if (marks.length > 0 || (await hasAny(store, isKnown))) return;
  await expectInstance(client);
  if (await hasAny(store, isDoomed)) throw refusal(`it knows no object of this store, which may be another cluster's. ${ADOPT}`);
}

async function expectNoOutsiders(store: SweepableStore, { isDoomed }: Signs): Promise<void> {
  const holders = (await allMarksOf(store)).filter(isOutside).map((mark) => mark.replace('-', ' '));
  if (holders.length === 0 || !(await hasAny(store, isDoomed))) return;
  const remedy = 'Pass them with --keep (the option keep), or an empty file if none are left';
  throw refusal(`${holders.join(' and ')} have referred to objects of this store. ${remedy}`);
}

async function expectInstance(client: Client): Promise<void> {
  const { value: instances } = await client.instances.search({ pageSize: 1 }).pages().next();
  if (!instances?.items.length) throw refusal('it has no instance, so this may be another cluster');
}

function hasAny(store: SweepableStore, fits: (object: ListedObject) => boolean): Promise<boolean> {
  return askStore('object', async () => {
    for await (const object of store.list()) if (fits(object)) return true;
    return false;
  });
}

function isOutside(mark: string): boolean {
  return OUTSIDE_MARKS.some((one) => one === mark);
}

/** The marks that name clusters. */
async function marksOf(store: SweepableStore): Promise<readonly string[]> {
  return (await allMarksOf(store)).filter((mark) => !isOutside(mark));
}

function allMarksOf({ clusterMarks }: SweepableStore): Promise<readonly string[]> {
  return askStore('object', async () => (await clusterMarks?.list()) ?? []);
}

/**
 * Marks the store for this cluster if it has objects there. This happens even if the sweep is then refused: if another cluster has adopted
 * the store, the renewed mark shows that this one still runs.
 */
async function markIfUsed(store: SweepableStore, own: readonly string[], { isKnown }: Signs): Promise<void> {
  const marks = await marksOf(store);
  const missing = own.filter((identity) => !marks.includes(identity));
  if (missing.length === 0 || !(await hasAny(store, isKnown))) return;
  // A role that may only list and delete can sweep, too.
  for (const identity of missing) await store.clusterMarks?.add(identity).catch(warnOfFailedMark);
}

/** Replaces the marks of others by `own`. Resolves with whether there were any. */
async function adopt(store: SweepableStore, own: readonly string[], isDryRun: boolean): Promise<boolean> {
  const others = (await marksOf(store)).filter((identity) => !own.includes(identity));
  if (!isDryRun)
    await askStore('object', async () => {
      for (const identity of own) await store.clusterMarks?.add(identity);
      for (const identity of others) await store.clusterMarks?.remove(identity);
    });
  if (others.length === 0) return false;
  const effect = `Adopting takes the store from ${others.join(', ')}. This sweep deletes nothing, but later ones delete their objects`;
  process.emitWarning(`${effect}. If one of them still runs, as beside the rehearsal of a restore, sweep from it now to renew its mark`, {
    code: 'MILLRACE_CODEC_ADOPTED',
  });
  return true;
}

async function* checkedTexts(texts: readonly string[] | AsyncIterable<string>): AsyncGenerator<string> {
  const misfit = new TypeError('Expected a list of texts in the option keep, such as the JSON of each row');
  if (typeof texts !== 'object') throw misfit;
  for await (const text of texts) {
    if (typeof text !== 'string') throw misfit;
    // UTF-16 that was read as UTF-8 has NULs between the digits of an id, whose object would then be deleted.
    if (text.includes('\0')) throw new TypeError('Expected texts in the option keep, but one contains NUL: decode it in its own encoding');
    yield text;
  }
}

async function idsInTexts(texts: AsyncIterable<string>, form: RegExp): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  for await (const text of texts) {
    // The id is copied, because a substring would keep the entire text in memory.
    for (const [id] of text.matchAll(form)) ids.add(Buffer.from(id, 'hex').toString('hex'));
  }
  return ids;
}

async function* textsInHistory(client: Client): AsyncGenerator<string> {
  for await (const { variables } of all(client.messages.search({ filter: { variables: WITH_ENVELOPE }, pageSize: MESSAGES_PER_PAGE })))
    yield variables ?? '';
  for await (const { value } of all(client.journalEntries.search({ filter: { value: WITH_ENVELOPE } }))) yield value ?? '';
  for await (const { value, isTruncated, variableKey } of all(client.variables.search({ filter: { value: WITH_ENVELOPE } })))
    yield isTruncated === true ? (await client.variables.get(variableKey)).value : value;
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
