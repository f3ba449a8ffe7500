/** Deletes the stored objects to which nothing refers any more. */
import { type Client, checkNames, type Duration, MillraceError, parseDuration, type SearchResult } from '@millrace/client';
import { MEMBER } from './envelope.ts';
import { askStore } from './errors.ts';
import type { SweepableStore } from './stores.ts';

/** A younger object may belong to a command that is under way. In milliseconds. */
const AGE_MS_MIN = 3_600_000;
/** A history that is further behind may lack references. In milliseconds. */
const BEHIND_MS_MAX = 60_000;
/** Messages come whole, and a page has a limit of bytes. */
const MESSAGES_PER_PAGE = 4;
const WITH_ENVELOPE = { $like: `*${MEMBER}*` };

/** Options of `sweep`. */
export interface SweepOptions {
  /** Younger objects are kept in any case. At least one hour. The age counts from the write, not from the last reference. */
  readonly olderThan: Duration;
  /** Only count. Default: false. */
  readonly dryRun?: boolean | undefined;
  /** Sweeps a store although the cluster refers to none of its objects, which suggests that it is another cluster's. Default: false. */
  readonly allowUnrelated?: boolean | undefined;
}

/** Numbers of objects. */
export interface SweepResult {
  /** In a dry run: those that would be deleted. */
  readonly deleted: number;
  readonly deletedBytes: number;
  /** Kept, because something refers to them. */
  readonly referenced: number;
  /** Kept for their age alone. */
  readonly young: number;
}

/**
 * Deletes old objects unless running work, a schedule, or a variable, message or journal entry in the history refers to them. The store
 * must serve only one cluster or fleet. Rejects before it deletes anything if the client may not read everything, if a partition or
 * cluster is missing, if the history is off, behind or without any instance, or if nothing refers to any object of the store.
 */
export async function sweep(client: Client, store: SweepableStore, options: SweepOptions): Promise<SweepResult> {
  checkNames('options of sweep', options, { olderThan: true, dryRun: true, allowUnrelated: true });
  const ageMs = parseDuration(options.olderThan);
  if (!(ageMs >= AGE_MS_MIN)) throw new RangeError(`Expected an age of at least 1h, but got ${options.olderThan}`);
  const untilMs = Date.now() - ageMs;
  const ids = await referencedIds(client);
  if (options.allowUnrelated !== true && (await askStore('object', () => isUnrelated(store, ids, untilMs))))
    throw refusal(
      "it refers to no object of this store, which may be another cluster's. If it is this one's, use --allow-unrelated (allowUnrelated)",
    );
  const result = { deleted: 0, deletedBytes: 0, referenced: 0, young: 0 };
  await askStore('object', async () => {
    for await (const { id, bytes, writtenAtMs } of store.list()) {
      if (ids.has(id)) result.referenced += 1;
      else if (writtenAtMs > untilMs) result.young += 1;
      else {
        if (options.dryRun !== true) await store.delete(id);
        result.deleted += 1;
        result.deletedBytes += bytes;
      }
    }
  });
  return result;
}

/** Whether objects would be deleted without any sign that the store is this cluster's. Ids are random, so one known id is such a sign. */
async function isUnrelated(store: SweepableStore, ids: ReadonlySet<string>, untilMs: number): Promise<boolean> {
  let hasOld = false;
  for await (const { id, writtenAtMs } of store.list()) {
    if (ids.has(id)) return false;
    hasOld ||= writtenAtMs <= untilMs;
  }
  return hasOld;
}

async function addNeededIds(client: Client, ids: Set<string>): Promise<void> {
  try {
    for await (const id of client.referencedObjects()) ids.add(id);
  } catch (error) {
    if (MillraceError.is(error) && (error.code === 'NOT_FOUND' || error.code === 'UNIMPLEMENTED'))
      throw refusal('it does not say which objects running work needs: upgrade its brokers');
    throw error;
  }
}

async function referencedIds(client: Client): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  const scan = (text: string | null | undefined): void => {
    // A part of a string would keep the whole text in memory.
    for (const [, id = ''] of text?.matchAll(/"([0-9a-f]{32})"/g) ?? []) ids.add(Buffer.from(id, 'hex').toString('hex'));
  };
  await addNeededIds(client, ids);
  const { value: instances } = await client.instances.search({ pageSize: 1 }).pages().next();
  if (!instances?.items.length) throw refusal('it has no instance, so this may be another cluster');
  for await (const { variables } of all(client.messages.search({ filter: { variables: WITH_ENVELOPE }, pageSize: MESSAGES_PER_PAGE })))
    scan(variables);
  for await (const { value } of all(client.journalEntries.search({ filter: { value: WITH_ENVELOPE } }))) scan(value);
  for await (const { value, isTruncated, variableKey } of all(client.variables.search({ filter: { value: WITH_ENVELOPE } })))
    scan(isTruncated === true ? (await client.variables.get(variableKey)).value : value);
  // Partitions are read one after the other, so the first pass can miss a value that moves between them.
  await addNeededIds(client, ids);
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
