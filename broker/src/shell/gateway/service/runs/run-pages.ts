/** Finds the next page of a call that changes many runs. All that the next call must know is in the page token. */
import { partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, Page } from '../../../downstream/read-model/questions.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { hasArrivals, pageOfArrived } from './arrived-runs.ts';
import type { RunHistory } from './run-history.ts';

/** For runs that are large, or wait for each other. */
export const RETRIED_SLOWLY = { limit: 100, atOnce: 10 };

export const NEWEST_FIRST = [{ field: 'startDate', order: 'DESC' }] as const;
const OLDEST_FIRST = [{ field: 'startDate' }] as const;
export const ROOTS = { parentProcessInstanceKey: { $exists: false } };
const CHILDREN = { parentProcessInstanceKey: { $exists: true } };
export const NO_CURSOR = '-';
const OF_ARRIVED = 'arrived:';
export const BAD_TOKEN = refuse(status.INVALID_ARGUMENT, 'Expected the page token of an earlier response, but got another text');

type Run = Item<'runs'>;

interface RunPage {
  readonly runs: readonly Run[];
  readonly nextPageToken: string;
  /** Set if only so many of the runs may be changed together. */
  readonly atOnce?: number;
  /** An earlier page may have had them under their former keys. */
  readonly haveMoved?: boolean;
}

/**
 * Pages through the roots, the children, and the runs that have moved meanwhile. The token has a cursor, the phase, and the newest keys
 * at the start. They end the second phase although callers start new children.
 */
export async function pageToCancel(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  if (token.startsWith(OF_ARRIVED)) return await arrivedPage(history, filter, token, limit);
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
  const [runs, cursor] = [page.items, cursorBehind(page, limit)];
  if (cursor !== '') return { runs, nextPageToken: [cursor, phase, ...lastKeys].join(' ') };
  if (phase !== 'roots') return await beforeArrived(history, filter, runs, lastKeys);
  const nextPageToken = [NO_CURSOR, 'children', ...lastKeys].join(' ');
  return runs.length > 0 ? { runs, nextPageToken } : await pageToCancel(history, filter, nextPageToken, limit);
}

async function firstTokenToCancel(history: RunHistory, filter: Filter<'runs'>): Promise<string | Refusal> {
  const lastKeys = await history.lastKeys();
  if (isProblem<Refusal>(lastKeys)) return lastKeys;
  const children = await history.search({ filter: { ...filter, ...CHILDREN }, sort: NEWEST_FIRST, page: { limit: 1 } });
  if (isProblem<Refusal>(children)) return children;
  return [NO_CURSOR, children.items.length > 0 && lastKeys.length > 0 ? 'roots' : 'onlyRoots', ...lastKeys].join(' ');
}

/** Finds as many runs as one call has the time and the memory for. The token has the newest keys, so a run that fails again is left. */
export async function pageToRetry(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  const page = await (token.startsWith(OF_ARRIVED) ? arrivedPage : oldestPage)(history, filter, token, limit);
  if (isProblem<Refusal>(page)) return page;
  const { runs } = page;
  const hasShortLines = linesOf(runs).every(({ length }) => length <= RETRIED_SLOWLY.limit);
  if (hasShortLines && (await history.readAhead(runs.filter(({ isOpen }) => !isOpen)))) return page;
  if (runs.length > RETRIED_SLOWLY.limit) return await pageToRetry(history, filter, token, RETRIED_SLOWLY.limit);
  return { ...page, atOnce: RETRIED_SLOWLY.atOnce };
}

async function oldestPage(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  const [place, ...lastKeys] = token.split(' ');
  if (!lastKeys.every(isKey)) return BAD_TOKEN;
  const after = place === NO_CURSOR ? undefined : place;
  if (lastKeys.length === 0) return { runs: [], nextPageToken: '' };
  const page = await history.search({ filter: { ...filter, ...upTo(lastKeys) }, sort: OLDEST_FIRST, page: { limit, after } });
  if (isProblem<Refusal>(page)) return page;
  const [runs, cursor] = [page.items, cursorBehind(page, limit)];
  return cursor === '' ? await beforeArrived(history, filter, runs, lastKeys) : { runs, nextPageToken: [cursor, ...lastKeys].join(' ') };
}

/** The last page, unless a run has moved since the call began. */
async function beforeArrived(
  history: RunHistory,
  filter: Filter<'runs'>,
  runs: readonly Run[],
  lastKeys: readonly string[],
): Promise<RunPage | Refusal> {
  const goesOn = await hasArrivals(history, filter, lastKeys);
  return isProblem(goesOn) ? goesOn : { runs, nextPageToken: goesOn ? tokenOfArrived(lastKeys, lastKeys) : '' };
}

function tokenOfArrived(seenKeys: readonly string[], lastKeys: readonly string[]): string {
  return [OF_ARRIVED + seenKeys.join(), ...lastKeys].join(' ');
}

async function arrivedPage(history: RunHistory, filter: Filter<'runs'>, token: string, limit: number): Promise<RunPage | Refusal> {
  const [seen = '', ...lastKeys] = token.slice(OF_ARRIVED.length).split(' ');
  const seenKeys = seen.split(',');
  if (![...seenKeys, ...lastKeys].every(isKey)) return BAD_TOKEN;
  const page = await pageOfArrived(history, filter, { lastKeys, seenKeys }, limit);
  if (isProblem<Refusal>(page)) return page;
  return { runs: page.runs, nextPageToken: page.seenKeys === undefined ? '' : tokenOfArrived(page.seenKeys, lastKeys), haveMoved: true };
}

function isKey(text: string): boolean {
  return /^\d{1,19}$/.test(text);
}

function upTo(lastKeys: readonly string[]): Filter<'runs'> {
  return { $or: lastKeys.map(($lte) => ({ processInstanceKey: { $gte: String(wireKey(partitionOfKey(BigInt($lte)), 0)), $lte } })) };
}

/** Groups the runs that share an id or a sequence. */
export function linesOf<R extends Pick<Run, 'businessId' | 'processInstanceKey'>>(runs: readonly R[]): readonly (readonly R[])[] {
  const lines = new Map<string, readonly R[]>();
  for (const run of runs) {
    const name = run.businessId ?? run.processInstanceKey;
    lines.set(name, [...(lines.get(name) ?? []), run]);
  }
  return [...lines.values()];
}

/** Empty behind the last page. */
export function cursorBehind({ items, isShortened, endCursor }: Page<'runs'>, limit: number): string {
  return items.length === limit || isShortened ? (endCursor ?? '') : '';
}
