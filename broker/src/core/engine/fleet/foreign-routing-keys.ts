/**
 * Two incremental scans of a partition's rows, needed after the clusters of a fleet have changed. A routing key (a business id, correlation
 * key or request id) is hashed to one cluster of the fleet, its owner.
 *
 * One scan finds the routing keys that this partition still has rows for although another cluster owns them; proxies must keep asking here
 * about those. The other finds strays: correlation keys with messages here although this cluster is no longer among those in which elements
 * subscribe for them. Until the owners change again, no further such keys arise, so each row needs one look, and the findings only shrink.
 * It only reads the state.
 */

import type { FleetEntry, FleetList } from '../../protocol/fleet-list.ts';
import { hasReservationName } from '../../protocol/legacy-reservations.ts';
import { isPlace } from '../../protocol/message-places.ts';
import {
  type HashedRoutingKey,
  HELD_HASHES_MAX,
  hashed,
  ownerOf,
  type RoutingKeyHolders,
  routingKeyOfMessage,
} from '../../protocol/routing-key-owner.ts';
import { LEAVING } from '../../protocol/values/message.ts';
import { scheduleName, scheduleRoutingKey } from '../../protocol/values/schedule.ts';
import { PIECES } from '../state/counter-pieces.ts';
import { requestIdOf } from '../state/enqueue-requests.ts';
import type { WalkedRows } from '../state/paged-rows.ts';
import type { RequestRow } from '../state/requests.ts';
import type { State } from '../state/state.ts';
import type { Table } from '../state/table.ts';

/** Limits for one call of `advance`: the new rows that it looks at, and the earlier findings that it confirms. */
const SEEN_ROWS_MAX = 20_000;
const KEPT_ROWS_MAX = 50;

/** Returns the routing key of one row; empty if it has none, or is gone. */
type ReadRoutingKey<T = string> = () => T | '';
type RoutingKey = string | HashedRoutingKey;

export function searchRoutingKeysOfOthers(state: State, list: RoutingKeyHolders, clusterId: number): RoutingKeySearch<RoutingKey> {
  return new RoutingKeySearch(heldRoutingKeys(state), (routingKey) => ownerOf(list, routingKey) !== clusterId);
}

/** Searches for correlation keys that have messages here although the cluster is not one of their places (`protocol/message-places.ts`). */
export function searchStrays(state: State, list: FleetList, own: FleetEntry): RoutingKeySearch {
  return new RoutingKeySearch(keysOfMessages(state), (key) => !isPlace(list, own, key));
}

/** One scan, valid for one list of clusters. */
export class RoutingKeySearch<T extends RoutingKey = string> {
  readonly #isOfOthers: (routingKey: T) => boolean;
  /** Undefined when all were seen. */
  #rows: Iterator<ReadRoutingKey<T>> | undefined;
  /** The current row, and how many this call has seen before it. If the row must be loaded from the store first, the scan resumes here. */
  #next: IteratorResult<ReadRoutingKey<T>> | undefined;
  #seen = 0;
  /** Each row with the hash of its routing key, in the order in which they were last seen. */
  readonly #found = new Map<ReadRoutingKey<T>, number>();

  constructor(rows: Iterator<ReadRoutingKey<T>>, isOfOthers: (routingKey: T) => boolean) {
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

  #look(row: ReadRoutingKey<T>): boolean {
    const routingKey = row();
    const isFound = routingKey !== '' && this.#isOfOthers(routingKey);
    if (isFound) this.#found.set(row, hashed(routingKey).hash);
    return isFound;
  }
}

function* heldRoutingKeys(state: State): Generator<ReadRoutingKey<RoutingKey>> {
  const { creations, messageStarts, buffered, requests, enqueueRequests, lastingRequests, schedules } = state;
  // By name, because a schedule leaves its table while it moves, and may return.
  for (const { tenantId, scheduleId } of [...schedules.all()]) {
    const name = scheduleName(tenantId, scheduleId);
    yield () => ((schedules.keyOf(name) ?? schedules.frozen(name)) === undefined ? '' : scheduleRoutingKey(scheduleId));
  }
  yield* pagedRoutingKeysOf(creations.paged, ({ value, isCalled }) => (isCalled === true ? '' : value.businessId));
  yield* routingKeysOf(messageStarts.locks, ({ correlationKey }) => correlationKey);
  yield* pagedRoutingKeysOf(buffered, ({ value }) =>
    'businessId' in value ? value.businessId : value.messageId && routingKeyOfMessage(value),
  );
  for (const { paged } of [requests.createsByAge, requests.byAge]) yield* routingKeysAt(paged, paged.allKeys(), routingKeyOfRequest);
  for (const name of enqueueRequests.byAge.paged.allKeys()) yield () => (enqueueRequests.table.has(name) ? requestIdOf(name) : '');
  yield* pagedRoutingKeysOf(lastingRequests.paged, ({ routedBy }) => routedBy);
}

/** Open offers count because they can outlast their message, and start locks because they attract the messages that start their process. */
function* keysOfMessages({ messages, messageSubscriptions, messageStarts }: State): Generator<ReadRoutingKey> {
  yield* pagedRoutingKeysOf(messages.paged, ({ value }) =>
    hasReservationName(value) || value.onlyProcessId === LEAVING ? '' : value.correlationKey,
  );
  for (const key of messageSubscriptions.offers.keys())
    yield () => {
      const row = messageSubscriptions.get(key);
      return row?.state === 'CORRELATING' ? row.value.correlationKey : '';
    };
  yield* routingKeysOf(messageStarts.locks, ({ correlationKey }) => correlationKey);
}

function* routingKeysOf<R extends object>(table: Table<number, R>, routingKeyOf: (row: R) => string): Generator<ReadRoutingKey> {
  for (let piece = 0; piece < PIECES; piece++)
    for (const key of table.countersOf(piece))
      yield () => {
        const row = table.get(key);
        return row === undefined ? '' : routingKeyOf(row);
      };
}

function* pagedRoutingKeysOf<R extends object, T>(paged: WalkedRows<number, R>, routingKeyOf: (row: R) => T): Generator<ReadRoutingKey<T>> {
  for (let piece = 0; piece < PIECES; piece++) yield* routingKeysAt(paged, paged.table.countersOf(piece), routingKeyOf);
}

/** Where rows are paged out, each is loaded for its first look only. */
function* routingKeysAt<K extends number | string, R extends object, T>(
  paged: WalkedRows<K, R>,
  keys: readonly K[],
  routingKeyOf: (row: R) => T,
): Generator<ReadRoutingKey<T>> {
  const isPaging = paged.size > 0;
  for (const [index, key] of keys.entries()) {
    let routingKey: T | '' | undefined;
    yield () => {
      if (routingKey !== undefined && paged.has(key)) return routingKey;
      paged.requireFrom(keys, index);
      const row = paged.table.get(key);
      if (isPaging && routingKey === undefined) paged.pageOut(key);
      routingKey = row === undefined ? '' : routingKeyOf(row);
      return routingKey;
    };
  }
}

function routingKeyOfRequest({ value }: RequestRow): string {
  if (value.requestId === '') return '';
  if ('correlationKey' in value) return routingKeyOfMessage(value);
  return ('businessId' in value && value.businessId) || value.requestId;
}
