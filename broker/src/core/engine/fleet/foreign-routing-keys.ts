/**
 * Finds the texts that a partition holds although another cluster owns them, and its strays. Within an era it gets no further ones, so
 * each row needs one look, and what was found only shrinks. It only reads the state.
 */

import type { FleetEntry, FleetList } from '../../protocol/fleet-list.ts';
import { isHeldId } from '../../protocol/legacy-holds.ts';
import { isPlace } from '../../protocol/message-places.ts';
import { type HashedText, HELD_HASHES_MAX, hashed, ownerOf, type TextHolders, textOfMessage } from '../../protocol/text-owner.ts';
import { LEAVING } from '../../protocol/values/message.ts';
import { scheduleName, scheduleText } from '../../protocol/values/schedule.ts';
import { PIECES } from '../state/counter-pieces.ts';
import { requestIdOf } from '../state/enqueue-requests.ts';
import type { WalkedRows } from '../state/paged-rows.ts';
import type { RequestRow } from '../state/requests.ts';
import type { State } from '../state/state.ts';
import type { Table } from '../state/table.ts';

/** Most new rows that one step looks at, and most found ones that it sees again and that are still there. */
const SEEN_ROWS_MAX = 20_000;
const KEPT_ROWS_MAX = 50;

/** Returns the text of one row; empty if it has none, or is gone. */
type HeldText<T = string> = () => T | '';
type Text = string | HashedText;

export function searchTextsOfOthers(state: State, list: TextHolders, clusterId: number): HeldTextSearch<Text> {
  return new HeldTextSearch(heldTexts(state), (text) => ownerOf(list, text) !== clusterId);
}

/** See `protocol/message-places.ts`. */
export function searchStrays(state: State, list: FleetList, own: FleetEntry): HeldTextSearch {
  return new HeldTextSearch(keysOfMessages(state), (key) => !isPlace(list, own, key));
}

/** The search under one list. */
export class HeldTextSearch<T extends Text = string> {
  readonly #isOfOthers: (text: T) => boolean;
  /** Undefined when all were seen. */
  #rows: Iterator<HeldText<T>> | undefined;
  /** The row that is looked at, and the number of those before it in this step. A step that lacks the row goes on there. */
  #next: IteratorResult<HeldText<T>> | undefined;
  #seen = 0;
  /** Each row with the hash of its text, in the order in which they were last seen. */
  readonly #found = new Map<HeldText<T>, number>();

  constructor(rows: Iterator<HeldText<T>>, isOfOthers: (text: T) => boolean) {
    this.#isOfOthers = isOfOthers;
    this.#rows = rows;
  }

  /** Whether it has found too many to go on. */
  get isFull(): boolean {
    return this.#found.size > HELD_HASHES_MAX;
  }

  /** Does one step. Returns the hashes, or undefined while rows are left or there are too many. */
  advance(): readonly number[] | undefined {
    let kept = 0;
    for (const row of [...this.#found.keys()]) {
      this.#found.delete(row);
      if (this.#look(row) && ++kept === KEPT_ROWS_MAX) break;
    }
    for (; this.#seen < SEEN_ROWS_MAX && this.#rows !== undefined && !this.isFull; this.#seen++) {
      this.#next ??= this.#rows.next();
      if (this.#next.done === true) this.#rows = undefined;
      else this.#look(this.#next.value);
      this.#next = undefined;
    }
    this.#seen = 0;
    return this.#rows === undefined ? [...this.#found.values()] : undefined;
  }

  #look(row: HeldText<T>): boolean {
    const text = row();
    const isFound = text !== '' && this.#isOfOthers(text);
    if (isFound) this.#found.set(row, hashed(text).hash);
    return isFound;
  }
}

function* heldTexts(state: State): Generator<HeldText<Text>> {
  const { creations, messageStarts, buffered, requests, enqueueRequests, lastingRequests, schedules } = state;
  // By name, because a schedule leaves its table while it moves, and may return.
  for (const { tenantId, scheduleId } of [...schedules.all()]) {
    const name = scheduleName(tenantId, scheduleId);
    yield () => ((schedules.keyOf(name) ?? schedules.frozen(name)) === undefined ? '' : scheduleText(scheduleId));
  }
  yield* pagedTextsOf(creations.paged, ({ value, isCalled }) => (isCalled === true ? '' : value.businessId));
  yield* textsOf(messageStarts.locks, ({ correlationKey }) => correlationKey);
  yield* pagedTextsOf(buffered, ({ value }) => ('businessId' in value ? value.businessId : value.messageId && textOfMessage(value)));
  for (const { paged } of [requests.createsByAge, requests.byAge]) yield* textsAt(paged, paged.allKeys(), textOfRequest);
  for (const name of enqueueRequests.byAge.paged.allKeys()) yield () => (enqueueRequests.table.has(name) ? requestIdOf(name) : '');
  yield* pagedTextsOf(lastingRequests.paged, ({ routedBy }) => routedBy);
}

/** An offer can outlast its message, and a start lock draws the messages for its process. */
function* keysOfMessages({ messages, messageSubscriptions, messageStarts }: State): Generator<HeldText> {
  yield* pagedTextsOf(messages.paged, ({ value }) => (isHeldId(value) || value.onlyProcessId === LEAVING ? '' : value.correlationKey));
  for (const key of messageSubscriptions.offers.keys())
    yield () => {
      const row = messageSubscriptions.get(key);
      return row?.state === 'CORRELATING' ? row.value.correlationKey : '';
    };
  yield* textsOf(messageStarts.locks, ({ correlationKey }) => correlationKey);
}

function* textsOf<R extends object>(table: Table<number, R>, textOf: (row: R) => string): Generator<HeldText> {
  for (let piece = 0; piece < PIECES; piece++)
    for (const key of table.countersOf(piece))
      yield () => {
        const row = table.get(key);
        return row === undefined ? '' : textOf(row);
      };
}

function* pagedTextsOf<R extends object, T>(paged: WalkedRows<number, R>, textOf: (row: R) => T): Generator<HeldText<T>> {
  for (let piece = 0; piece < PIECES; piece++) yield* textsAt(paged, paged.table.countersOf(piece), textOf);
}

/** Where rows are paged out, each is loaded for its first look only. */
function* textsAt<K extends number | string, R extends object, T>(
  paged: WalkedRows<K, R>,
  keys: readonly K[],
  textOf: (row: R) => T,
): Generator<HeldText<T>> {
  const isPaging = paged.size > 0;
  for (const [index, key] of keys.entries()) {
    let text: T | '' | undefined;
    yield () => {
      if (text !== undefined && paged.has(key)) return text;
      paged.requireFrom(keys, index);
      const row = paged.table.get(key);
      if (isPaging && text === undefined) paged.pageOut(key);
      text = row === undefined ? '' : textOf(row);
      return text;
    };
  }
}

function textOfRequest({ value }: RequestRow): string {
  if (value.requestId === '') return '';
  if ('correlationKey' in value) return textOfMessage(value);
  return ('businessId' in value && value.businessId) || value.requestId;
}
