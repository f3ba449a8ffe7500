/** What the report of a cluster says about the messages, signals and texts of one partition. It only reads the state. */
import { entryOf, type FleetList } from '../protocol/fleet-list.ts';
import { ownerOf, textOfMessage } from '../protocol/text-owner.ts';
import { clusterIdOf } from './fleet/membership.ts';
import { isLate } from './lifecycle/linked-clusters.ts';
import type { EngineConfig } from './processing.ts';
import { PIECES } from './state/paged-map.ts';
import type { RequestRow } from './state/requests.ts';
import type { State } from './state/state.ts';
import type { Table } from './state/table.ts';

/** Most rows that one report looks at in the search for texts of other clusters. The next report goes on. */
const SEEN_ROWS_MAX = 20_000;

export interface MessagesReport {
  /** Messages whose time to live has not ended. */
  readonly bufferedMessages: number;
  /** Signals, messages, offers and subscriptions that another partition has not answered. */
  readonly deliveries: number;
  /** Request ids that the partition remembers. */
  readonly requestIds: number;
  /** The era in which the partition holds no text that another cluster owns; 0 if that is not known. */
  readonly settledEra: number;
  /** Ids of the clusters that lack subscriptions of this partition. A message there could miss its instance. */
  readonly behind: readonly number[];
  /** Ids of the clusters that have not acknowledged a message, or a signal whose instances they start. They must not be removed yet. */
  readonly owed: readonly number[];
}

/** Returns the text of one row; empty if it has none, or is gone. */
type HeldText = () => string;

/** Keep one object for an engine, because the search for texts goes on from one report to the next. */
export class MessagesLeft {
  readonly #state: State;
  readonly #config: EngineConfig;
  #search: { readonly era: number; readonly texts: Iterator<HeldText>; current: HeldText | undefined } | undefined;

  constructor({ state, config }: { readonly state: State; readonly config: EngineConfig }) {
    this.#state = state;
    this.#config = config;
  }

  /** `nowMs`: by the clock of the log. */
  report(nowMs: number): MessagesReport {
    const { messages, requests, signals, messageDeliveries, fleetDeliveries, messageSubscriptions, linkedClusters } = this.#state;
    const { processMessageSubscriptions: subscriptions } = this.#state;
    const ids = linkedClusters.all.map(({ clusterId }) => clusterId);
    const unanswered = ids.reduce((sum, id) => sum + subscriptions.unanswered(id), messageSubscriptions.offeredAbroad);
    return {
      bufferedMessages: messages.table.size,
      deliveries: signals.deliveries.size + messageDeliveries.table.size + fleetDeliveries.table.size + unanswered,
      requestIds: requests.creates.size + requests.table.size,
      settledEra: this.#settledEra(),
      behind: ids.filter((id) => this.#isBehind(id, nowMs)),
      owed: ids.filter((id) => fleetDeliveries.owes(id - clusterIdOf(this.#config))),
    };
  }

  #isBehind(clusterId: number, nowMs: number): boolean {
    const cluster = this.#state.linkedClusters.get(clusterId);
    if (cluster === undefined) return false;
    if (cluster.phase === 'LEAVING' || isLate(cluster, nowMs)) return true;
    const oldest = this.#state.processMessageSubscriptions.oldestUnopened(clusterId);
    return oldest !== undefined && (oldest.value.subscriptionKey <= cluster.lateKey || (oldest.request?.retries ?? 0) > 0);
  }

  /** Within an era, a partition gets no further text of another owner. So a row that was looked at needs no second look. */
  #settledEra(): number {
    const { list } = this.#state.fleet;
    const own = list && entryOf(list, clusterIdOf(this.#config));
    if (list === undefined || own === undefined || own.state === 'joining') return 0;
    if (own.formerSets.length === 0) return list.era;
    const routing = this.#state.routing.row;
    // Messages and locks may move to a partition that has finished its search.
    const isMoving = routing !== undefined && routing.previousCount !== routing.partitionCount;
    if (isMoving) this.#search = undefined;
    return isMoving || this.#holdsTextOfOthers(list, own.id) ? 0 : list.era;
  }

  #holdsTextOfOthers(list: FleetList, clusterId: number): boolean {
    if (this.#search?.era !== list.era) this.#search = { era: list.era, texts: heldTexts(this.#state), current: () => '' };
    const search = this.#search;
    for (let seen = 0; seen < SEEN_ROWS_MAX && search.current !== undefined; seen++) {
      const text = search.current();
      if (text !== '' && ownerOf(list, text) !== clusterId) return true;
      search.current = search.texts.next().value as HeldText | undefined;
    }
    return search.current !== undefined;
  }
}

function* heldTexts({ creations, messageStarts, messages, requests }: State): Generator<HeldText> {
  yield* textsOf(creations.table, ({ value, isCalled }) => (isCalled === true ? '' : value.businessId));
  yield* textsOf(messageStarts.locks, ({ correlationKey }) => correlationKey);
  yield* textsOf(messages.table, ({ value }) => (value.messageId === '' ? '' : textOfMessage(value)));
  for (const table of [requests.creates, requests.table]) for (const [name] of table.entries()) yield () => textOfRequest(table.get(name));
}

function* textsOf<R extends object>(table: Table<number, R>, textOf: (row: R) => string): Generator<HeldText> {
  for (let piece = 0; piece < PIECES; piece++)
    for (const key of table.countersOf(piece))
      yield () => {
        const row = table.get(key);
        return row === undefined ? '' : textOf(row);
      };
}

function textOfRequest(row: RequestRow | undefined): string {
  const value = row?.value;
  if (value === undefined || value.requestId === '') return '';
  if ('correlationKey' in value) return textOfMessage(value);
  return ('businessId' in value && value.businessId) || value.requestId;
}
