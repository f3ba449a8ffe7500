/** Puts the answers of several partitions together. */
import { commonMessage } from '../../../../core/protocol/error-pattern.ts';
import { addedDurations, type Durations } from '../../../../summaries/durations.ts';
import type { Page, QueryProblem, Statistics } from '../queries.ts';
import { comparePlaces, cursorOf, type Order } from './order.ts';
import { type PartialPage, type PlacedItem, TOTAL_MAX } from './partition-queries.ts';
import { invalid } from './values.ts';

/** The texts of all items of a page, in bytes. A single item may be larger. */
export const PAGE_BYTES_MAX = 16 * 1024 * 1024;

/** Which of the items in order are a page. */
interface PageRange {
  readonly limit: number;
  readonly from: number;
  readonly isBackward: boolean;
  /** See `Search`. */
  readonly mayShorten?: boolean | undefined;
}

/** A page whose large items are still to be read. */
type PlacedPage = Pick<Page<never>, 'totalItems' | 'hasMoreTotalItems' | 'startCursor' | 'endCursor' | 'isShortened'> & {
  readonly items: readonly PlacedItem[];
};

/** Returns one page with the first items of several. A page before a cursor begins with the item next to the cursor. */
export function firstOfPages(pages: readonly PartialPage[], order: Order, itemsMax: number, isBackward: boolean): PartialPage {
  const direction = isBackward ? -1 : 1;
  const all = pages.flatMap(({ items }) => items).sort((left, right) => direction * comparePlaces(order, left.place, right.place));
  return {
    items: all.slice(0, itemsMax),
    count: pages.reduce((sum, page) => sum + page.count, 0),
    hasMore: pages.some(({ hasMore }) => hasMore),
  };
}

/** Returns the page of a search from the pages of its partitions. */
export function mergePages(pages: readonly PartialPage[], order: Order, range: PageRange): PlacedPage | QueryProblem {
  const { limit, from, isBackward, mayShorten = false } = range;
  const { items: all, count, hasMore } = firstOfPages(pages, order, from + limit, isBackward);
  const wanted = all.slice(from);
  let bytes = 0;
  const items = wanted.filter((one, index) => (bytes += one.bytes ?? 0) <= PAGE_BYTES_MAX || index === 0);
  const isShortened = items.length < wanted.length;
  // Clients take a page with fewer items than they asked for as the last one.
  if (isShortened && !mayShorten)
    return invalid(
      `the page has more than ${PAGE_BYTES_MAX} bytes: use a page.limit of at most ${items.length}, or none to get as many items as fit`,
    );
  if (isBackward) items.reverse();
  const [first, last] = [items[0], items.at(-1)];
  return {
    items,
    totalItems: Math.min(count, TOTAL_MAX),
    hasMoreTotalItems: count > TOTAL_MAX || hasMore,
    startCursor: first === undefined ? null : cursorOf(order, first.place),
    endCursor: last === undefined ? null : cursorOf(order, last.place),
    isShortened,
  };
}

/** How the groups of a statistic are put together. All other numbers are added, and a flag is true if one is. */
interface Merging {
  readonly group: readonly string[];
  readonly lowest?: readonly string[];
  readonly highest?: readonly string[];
  readonly durations?: readonly string[];
}

/** By the name of each statistic. */
export const mergings: { readonly [S in keyof Statistics]: Merging } = {
  elements: { group: ['elementId'], highest: ['lastCompletionTime'] },
  reachedElements: { group: ['processDefinitionId', 'elementId', 'elementName'] },
  processInstances: { group: ['processDefinitionKey', 'processDefinitionVersion'] },
  errors: {
    group: ['processDefinitionKey', 'elementId', 'errorType', 'errorHashCode'],
    lowest: ['firstCreationTime', 'errorMessage'],
    highest: ['lastCreationTime', 'lastCompletionTime', 'lastErrorMessage'],
  },
  jobs: { group: ['type', 'processDefinitionId', 'tenantId'], lowest: ['oldestCreationTime'], highest: ['repeatedError', 'failingError'] },
  jobQueues: { group: ['queue'] },
  runs: { group: ['type', 'state'] },
  runTypes: { group: ['type', 'tenantId'] },
  runErrors: {
    group: ['type', 'tenantId', 'errorHashCode'],
    lowest: ['firstFailureTime'],
    highest: ['lastFailureTime', 'lastCompletionTime'],
  },
  lastRunChange: { group: ['partition'] },
  removedRuns: { group: ['position', 'counter'] },
  expiredOutput: { group: ['counter'] },
  retries: { group: [] },
  batchInstances: { group: ['processInstanceKey'] },
  instancesByError: {
    group: ['errorHashCode', 'processDefinitionKey', 'processDefinitionVersion'],
    lowest: ['errorMessage'],
  },
  messageSubscriptions: { group: ['processDefinitionKey'] },
  jobEvents: { group: ['event', 'jobType', 'worker', 'time', 'errorCode', 'errorMessage'], highest: ['lastTime'] },
  overTime: { group: ['time'], durations: ['instanceDuration', 'jobWaiting', 'jobRunning'] },
  callHierarchy: { group: ['processInstanceKey'] },
};

type Group = Record<string, unknown>;

/** Returns the groups of all partitions, each once. */
export function mergeStatistics(name: keyof Statistics, answers: readonly (readonly Readonly<Group>[])[]): readonly Readonly<Group>[] {
  if (answers.length === 1) return answers[0] ?? [];
  const merging = mergings[name];
  const groups = new Map<string, Group>();
  for (const item of answers.flat()) {
    const id = JSON.stringify(merging.group.map((field) => item[field]));
    const known = groups.get(id);
    if (known === undefined) groups.set(id, { ...item });
    else addGroup(known, item, merging);
  }
  return [...groups.values()];
}

function addGroup(known: Group, item: Readonly<Group>, { group, lowest = [], highest = [], durations = [] }: Merging): void {
  if ('errorPattern' in known) {
    const [one, other] = [known, item].map((part) => String(part['commonErrorMessage'] ?? part['errorPattern']));
    known['commonErrorMessage'] = commonMessage(one ?? '', other ?? '');
  }
  for (const [field, value] of Object.entries(item)) {
    const before = known[field];
    if (typeof value === 'number' && !group.includes(field)) known[field] = Number(before ?? 0) + value;
    else if (value === true) known[field] = true;
    else if (durations.includes(field)) known[field] = addedDurations([before as Durations, value as Durations]);
    else if (typeof value === 'string' && lowest.includes(field))
      known[field] = typeof before === 'string' && before < value ? before : value;
    else if (typeof value === 'string' && highest.includes(field))
      known[field] = typeof before === 'string' && before > value ? before : value;
  }
}
