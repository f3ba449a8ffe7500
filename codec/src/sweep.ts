/** Deletes the stored objects to which nothing refers any more. */
import { type Client, checkNames, type Duration, MillraceError, parseDuration, type SearchResult, stringifyJson } from '@millrace/client';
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
  /** Younger objects are kept in any case. At least one hour. Choose more than the age of the oldest backup that you would restore. */
  readonly olderThan: Duration;
  /** Only count. Default: false. */
  readonly dryRun?: boolean | undefined;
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
 * Deletes old objects unless a variable, a message or a journal entry in the history, or a schedule, refers to them. The client must
 * be allowed to read all of these, and the store must serve only its cluster or fleet. Rejects before it deletes anything if the
 * history is off, behind, incomplete or without any instance.
 */
export async function sweep(client: Client, store: SweepableStore, options: SweepOptions): Promise<SweepResult> {
  checkNames('options of sweep', options, { olderThan: true, dryRun: true });
  // Such a client returns the variables of schedules without their references.
  if (client.codec !== undefined) throw new TypeError('Expected a client without a codec, which leaves envelopes as they are');
  const ageMs = parseDuration(options.olderThan);
  if (!(ageMs >= AGE_MS_MIN)) throw new RangeError(`Expected an age of at least 1h, but got ${options.olderThan}`);
  const untilMs = Date.now() - ageMs;
  const ids = await referencedIds(client);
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

async function referencedIds(client: Client): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  const scan = (text: string | null | undefined): void => {
    // A part of a string would keep the whole text in memory.
    for (const [, id = ''] of text?.matchAll(/"([0-9a-f]{32})"/g) ?? []) ids.add(Buffer.from(id, 'hex').toString('hex'));
  };
  const { value: instances } = await client.instances.search({ pageSize: 1 }).pages().next();
  if (!instances?.items.length) throw refusal('it has no instance, so this may be another cluster');
  // Values flow from schedules and messages to instances, so one that moves meanwhile is met later.
  const { schedules, gaps } = await client.schedules.list({ tenantId: '' });
  if (gaps.length > 0) throw refusal(`schedules are missing: ${gaps.join('; ')}`);
  // A list has no variables.
  for (const { id, tenantId } of schedules) scan(stringifyJson((await client.schedules.get({ id, tenantId })).variables));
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
    if (behindMs > BEHIND_MS_MAX) throw refusal(`it is ${Math.round(behindMs / 1_000)} s behind`);
    yield* items;
  }
}

function refusal(problem: string): MillraceError {
  return new MillraceError('FAILED_PRECONDITION', `Expected a history with all references, but ${problem}. Nothing was deleted`);
}
