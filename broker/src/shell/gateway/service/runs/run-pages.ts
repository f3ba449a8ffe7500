/**
 * Finds the next page of runs (enqueued jobs) for a list, or for a call that cancels or retries many. All that the next call must know is
 * in the page token. That includes `lastKeys`, the newest key of each partition at the start, which keeps later runs out. A run that moves
 * to another partition meanwhile *arrives* there with a higher key, so such runs are handled at the end.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, Page, Search } from '../../../downstream/read-model/queries.ts';
import { BAD_TOKEN, type Refusal, refuse } from '../requests/refusal.ts';
import { hasArrivals, type PlacedRuns, pageOfArrived, placedAsFound, searchInFormerPlaces, upTo } from './arrived-runs.ts';
import type { RunHistory } from './run-history.ts';

/** The page size and the concurrency for retries of runs that are large, or that wait for each other. */
export const RETRIED_SLOWLY = { limit: 100, atOnce: 10 };

export const NEWEST_FIRST = [{ field: 'startDate', order: 'DESC' }] as const;
const OLDEST_FIRST = [{ field: 'startDate' }] as const;
export const ROOTS = { parentProcessInstanceKey: { $exists: false } };
const CHILDREN = { parentProcessInstanceKey: { $exists: true } };
export const NO_CURSOR = '-';
const OF_ARRIVED = 'arrived:';
const KEYS_OF_LIST = '= ';
/** Of the runs that have moved during a list, so many are checked for one that it has missed. */
const ARRIVALS_CHECKED_MAX = 10_000;
type Run = Item<'runs'>;

export interface RunPage<R = Run> {
  readonly runs: readonly R[];
  readonly nextPageToken: string;
  /** Returns the token that continues after some of the runs. Without it, the page cannot be cut short. */
  readonly tokenBehind?: (runs: readonly R[]) => Promise<string | Refusal>;
  /** Set if only so many of the runs may be changed together. */
  readonly atOnce?: number;
  /** An earlier page may have had them under their former keys. */
  readonly haveMoved?: boolean;
}

/**
 * Pages through the root runs, then the runs that others have called (children), then those that have moved meanwhile. The token has a
 * cursor, the phase, and the newest keys at the start, which end the second phase even while parents start new children.
 */
export async function pageToCancel(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  if (token.startsWith(OF_ARRIVED)) return await arrivedPage(history, filter, token, limit, false);
  const begun = token || (await firstTokenToCancel(history, filter));
  if (isProblem<Refusal>(begun)) return begun;
  const [after, phase = '', ...lastKeys] = begun.split(' ');
  if (!lastKeys.every(isKey) || !['roots', 'onlyRoots', 'children'].includes(phase)) return BAD_TOKEN;
  const isOfChildren = phase === 'children';
  const search = isOfChildren
    ? { filter: { ...filter, ...CHILDREN, ...upTo(lastKeys) }, sort: OLDEST_FIRST }
    : { filter: { ...filter, ...ROOTS }, sort: NEWEST_FIRST };
  // Children must be up to date, because earlier pages have ended some with their callers.
  const page = await history.search({ ...search, page: { limit, after: after === NO_CURSOR ? undefined : after } }, isOfChildren);
  if (isProblem<Refusal>(page)) return page;
  const found = pageOf(history, placedAsFound(page), { sort: search.sort, limit }, (cursor) => [cursor, phase, ...lastKeys].join(' '));
  if (found.nextPageToken !== '') return found;
  if (phase !== 'roots') return await beforeArrived(history, filter, found, lastKeys);
  const nextPageToken = [NO_CURSOR, 'children', ...lastKeys].join(' ');
  return found.runs.length > 0 ? { ...found, nextPageToken } : await pageToCancel(history, filter, nextPageToken, limit);
}

async function firstTokenToCancel(history: RunHistory, filter: Filter<'runs'>): Promise<string | Refusal> {
  const lastKeys = await history.lastKeys();
  if (isProblem<Refusal>(lastKeys)) return lastKeys;
  const children = await history.search({ filter: { ...filter, ...CHILDREN }, sort: NEWEST_FIRST, page: { limit: 1 } });
  if (isProblem<Refusal>(children)) return children;
  return [NO_CURSOR, children.items.length > 0 && lastKeys.length > 0 ? 'roots' : 'onlyRoots', ...lastKeys].join(' ');
}

/**
 * Finds as many runs as one call has the time and the memory for. The token has the newest keys, so a retry that fails again is not retried
 * once more.
 */
export async function pageToRetry(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  const page = await (token.startsWith(OF_ARRIVED)
    ? arrivedPage(history, filter, token, limit, true)
    : oldestPage(history, filter, token, limit));
  if (isProblem<Refusal>(page)) return page;
  const { runs } = page;
  const hasShortSequences = sequencesOf(runs).every(({ length }) => length <= RETRIED_SLOWLY.limit);
  if (hasShortSequences && (await history.readAhead(runs.filter(({ isOpen }) => !isOpen)))) return page;
  if (runs.length > RETRIED_SLOWLY.limit) return await pageToRetry(history, filter, token, RETRIED_SLOWLY.limit);
  return { ...page, atOnce: RETRIED_SLOWLY.atOnce };
}

async function oldestPage(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  const [place, ...lastKeys] = token.split(' ');
  if (!lastKeys.every(isKey)) return BAD_TOKEN;
  const after = place === NO_CURSOR ? undefined : place;
  if (lastKeys.length === 0) return { runs: [], nextPageToken: '' };
  const search = { filter: { ...filter, ...upTo(lastKeys) }, sort: OLDEST_FIRST, page: { limit, after } };
  const placed = await searchInFormerPlaces(history, search, lastKeys);
  if (isProblem<Refusal>(placed)) return placed;
  const page = pageOf(history, placed, { sort: OLDEST_FIRST, limit }, (cursor) => [cursor, ...lastKeys].join(' '));
  return page.nextPageToken === '' ? await beforeArrived(history, filter, page, lastKeys) : page;
}

/** The first page of a list, or one whose token has no keys. `mayBeCut`: it needs a `tokenBehind` even if it is the last. */
export async function newestPage(
  history: RunHistory,
  filter: Filter<'runs'>,
  page: { readonly limit: number; readonly after: string | undefined },
  mayBeCut: boolean,
): Promise<RunPage | Refusal> {
  const found = await history.search({ filter, sort: NEWEST_FIRST, page });
  if (isProblem<Refusal>(found)) return found;
  const goesOn = page.after === undefined && history.partitionCount > 1 && (mayBeCut || cursorBehind(found, page.limit) !== '');
  const lastKeys = goesOn ? await history.lastKeys() : [];
  if (isProblem<Refusal>(lastKeys)) return lastKeys;
  return pageOf(history, placedAsFound(found), { sort: NEWEST_FIRST, limit: page.limit }, (cursor) => tokenOfList(cursor, lastKeys));
}

/** The separator begins with `=`, where Base64 decoding stops, so a gateway of the previous release still reads the cursor. */
function tokenOfList(cursor: string, lastKeys: readonly string[]): string {
  return lastKeys.length === 0 ? cursor : [cursor, ...lastKeys].join(KEYS_OF_LIST);
}

export function hasKeysOfList(token: string): boolean {
  return token.includes(KEYS_OF_LIST);
}

/** A later page of a list over several partitions, between which its runs can move. */
export async function laterPage(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  const [after, ...lastKeys] = token.split(KEYS_OF_LIST);
  if (!lastKeys.every(isKey)) return BAD_TOKEN;
  const placed = await searchInFormerPlaces(history, { filter, sort: NEWEST_FIRST, page: { limit, after } }, lastKeys);
  if (isProblem<Refusal>(placed)) return placed;
  const page = pageOf(history, placed, { sort: NEWEST_FIRST, limit }, (cursor) => tokenOfList(cursor, lastKeys));
  if (page.nextPageToken !== '') return page;
  const missed = await pageOfArrived(history, filter, { lastKeys, seenKeys: lastKeys, onlyPlaceless: true }, ARRIVALS_CHECKED_MAX);
  if (isProblem<Refusal>(missed)) return missed;
  return missed.runs.length === 0
    ? page
    : refuse(status.ABORTED, 'runs have moved during this list, and the history no longer has their former places: list them again');
}

/** Makes a `RunPage` of a search result. Its token is empty after the last page. */
export function pageOf(
  history: RunHistory,
  { page, runs }: PlacedRuns,
  { sort, limit }: { readonly sort: Search<'runs'>['sort']; readonly limit: number },
  tokenOf: (cursor: string) => string,
): RunPage {
  const cursor = cursorBehind(page, limit);
  return {
    runs: [...runs.values()],
    nextPageToken: cursor && tokenOf(cursor),
    async tokenBehind(some) {
      const taken = new Set(some);
      const $in = [...runs].filter(([, run]) => taken.has(run)).map(([key]) => key);
      const found = await history.search({ filter: { processInstanceKey: { $in } }, sort, page: { limit: $in.length } }, false);
      if (isProblem<Refusal>(found)) return found;
      return found.endCursor === null
        ? refuse(status.UNAVAILABLE, 'the runs of this page were deleted while it was read: repeat the call')
        : tokenOf(found.endCursor);
    },
  };
}

/** Makes this page the last, unless a run has moved since the call began. Then its token leads to the moved runs. */
async function beforeArrived(
  history: RunHistory,
  filter: Filter<'runs'>,
  page: RunPage,
  lastKeys: readonly string[],
): Promise<RunPage | Refusal> {
  const goesOn = await hasArrivals(history, filter, lastKeys);
  return isProblem(goesOn) ? goesOn : { ...page, nextPageToken: goesOn ? tokenOfArrived(lastKeys, lastKeys) : '' };
}

function tokenOfArrived(seenKeys: readonly string[], lastKeys: readonly string[]): string {
  return [OF_ARRIVED + seenKeys.join(), ...lastKeys].join(' ');
}

async function arrivedPage(
  history: RunHistory,
  filter: Filter<'runs'>,
  token: string,
  limit: number,
  onlyPlaceless: boolean,
): Promise<RunPage | Refusal> {
  const [seen = '', ...lastKeys] = token.slice(OF_ARRIVED.length).split(' ');
  const seenKeys = seen.split(',');
  if (![...seenKeys, ...lastKeys].every(isKey)) return BAD_TOKEN;
  const page = await pageOfArrived(history, filter, { lastKeys, seenKeys, onlyPlaceless }, limit);
  if (isProblem<Refusal>(page)) return page;
  return { runs: page.runs, nextPageToken: page.seenKeys === undefined ? '' : tokenOfArrived(page.seenKeys, lastKeys), haveMoved: true };
}

function isKey(text: string): boolean {
  return /^\d{1,19}$/.test(text);
}

/** Groups the runs that share an id or a sequence. */
export function sequencesOf<R extends Pick<Run, 'businessId' | 'processInstanceKey'>>(runs: readonly R[]): readonly (readonly R[])[] {
  const sequences = new Map<string, readonly R[]>();
  for (const run of runs) {
    const name = run.businessId ?? run.processInstanceKey;
    sequences.set(name, [...(sequences.get(name) ?? []), run]);
  }
  return [...sequences.values()];
}

/** Empty behind the last page. */
export function cursorBehind({ items, isShortened, endCursor }: Page<'runs'>, limit: number): string {
  return items.length === limit || isShortened ? (endCursor ?? '') : '';
}
