/**
 * One partition's share of the report that a cluster gives to its fleet: what it still has of messages, deliveries and ids. From this the
 * fleet learns when a cluster may be removed, and which former owners proxies must still ask about an id. It only reads the state.
 *
 * A routing key (a business id, correlation key or request id) is hashed to one cluster of the fleet, its owner. An era is a period in
 * which no owner changes.
 */
import { entryOf, type FleetList, isNewerList } from '../../protocol/fleet-list.ts';
import { isPlaced, type PlaceFindings } from '../../protocol/message-places.ts';
import type { EngineConfig } from '../processing/processing.ts';
import { lacksNewKeys, lacksSubscriptions } from '../routing/copy-progress.ts';
import { clusterIdOf } from '../routing/membership.ts';
import type { State } from '../state/state.ts';
import { type RoutingKeySearch, searchRoutingKeysOfOthers, searchStrays } from './foreign-routing-keys.ts';

/** The findings about strays, correlation keys with messages in a cluster that no longer serves them, are absent in earlier releases. */
export interface MessagesReport extends Partial<PlaceFindings> {
  /** Messages whose time to live has not ended, and reservations of ids. */
  readonly bufferedMessages: number;
  /** Signals, messages, offers, subscriptions and moves that another partition has not answered, and the schedules of a draining cluster. */
  readonly deliveries: number;
  /** Request ids that the partition remembers. */
  readonly requestIds: number;
  /** The era for which `heldHashes` is complete; 0 if there is none. */
  readonly searchedEra: number;
  /** Hashes of the routing keys that the partition holds and another cluster owns. Some may have ended. */
  readonly heldHashes: readonly number[];
  /** Ids of the clusters that lack subscriptions of this partition. A message there could miss its instance. */
  readonly behind: readonly number[];
  /** Ids of the clusters that have not acknowledged a message, a move, or a signal whose instances they start. They must not be removed yet. */
  readonly owed: readonly number[];
}

const UNKNOWN = { searchedEra: 0, heldHashes: [] };

/** Keep one object for an engine, because the search for routing keys goes on from one report to the next. */
export class MessagesLeft {
  readonly #state: State;
  readonly #config: EngineConfig;
  #routingKeys: { readonly era: number; readonly search: ReturnType<typeof searchRoutingKeysOfOthers> } | undefined;
  #strays: { readonly list: FleetList; readonly search: RoutingKeySearch } | undefined;

  constructor({ state, config }: { readonly state: State; readonly config: EngineConfig }) {
    this.#state = state;
    this.#config = config;
  }

  /** `nowMs`: by the clock of the log. */
  report(nowMs: number): MessagesReport {
    const { messages, requests, signals, messageDeliveries, fleetDeliveries, messageSubscriptions, linkedClusters } = this.#state;
    const { processMessageSubscriptions: subscriptions, moves } = this.#state;
    const ids = linkedClusters.all.map(({ clusterId }) => clusterId);
    const { fleet, schedules } = this.#state;
    const leaving = fleet.list && entryOf(fleet.list, clusterIdOf(this.#config))?.state === 'draining' ? schedules.size : 0;
    const unanswered = ids.reduce((sum, id) => sum + subscriptions.unanswered(id), messageSubscriptions.offeredAbroad);
    return {
      bufferedMessages: messages.table.size + this.#state.runIds.table.size,
      deliveries:
        signals.table.size + messageDeliveries.table.size + fleetDeliveries.pending.total + unanswered + moves.openCount + leaving,
      requestIds: requests.creates.size + requests.table.size + this.#state.enqueueRequests.table.size,
      ...this.#held(),
      ...this.#findStrays(),
      copyingClusters: linkedClusters.all.flatMap((one) => (lacksNewKeys(this.#state, one) ? one.clusterId : [])),
      behind: linkedClusters.all.flatMap((one) => (lacksSubscriptions(this.#state, one, nowMs) ? one.clusterId : [])),
      owed: ids.filter((id) => fleetDeliveries.owes(id - clusterIdOf(this.#config)) || moves.isOpenToCluster(id)),
    };
  }

  /** Whether the number of partitions is changing. No scan counts then, because rows may move to a partition that has finished its own. */
  get #isMoving(): boolean {
    const routing = this.#state.routing.row;
    return routing !== undefined && routing.previousCount !== routing.partitionCount;
  }

  #findStrays(): Pick<PlaceFindings, 'strays' | 'strayHashes'> {
    const { list } = this.#state.fleet;
    const own = list && entryOf(list, clusterIdOf(this.#config));
    if (list === undefined || own === undefined || isPlaced(list, own) || this.#isMoving) {
      this.#strays = undefined;
      return { strays: '', strayHashes: [] };
    }
    if (this.#strays === undefined || isNewerList(list, this.#strays.list))
      this.#strays = { list, search: searchStrays(this.#state, list, own) };
    const strayHashes = this.#strays.search.advance();
    if (strayHashes !== undefined) return { strays: 'listed', strayHashes };
    return { strays: this.#strays.search.isFull ? 'many' : '', strayHashes: [] };
  }

  #held(): Pick<MessagesReport, 'searchedEra' | 'heldHashes'> {
    const { list } = this.#state.fleet;
    const own = list && entryOf(list, clusterIdOf(this.#config));
    const isMoving = this.#isMoving;
    const isSettled = own?.formerSets.length === 0 && own.heldHashes.length === 0;
    if (isMoving || isSettled || this.#routingKeys?.era !== list?.era) this.#routingKeys = undefined;
    if (list === undefined || own === undefined || own.state === 'joining') return UNKNOWN;
    if (isSettled) return { searchedEra: list.era, heldHashes: [] };
    if (isMoving) return UNKNOWN;
    this.#routingKeys ??= { era: list.era, search: searchRoutingKeysOfOthers(this.#state, list, own.id) };
    const heldHashes = this.#routingKeys.search.advance();
    return heldHashes === undefined ? UNKNOWN : { searchedEra: list.era, heldHashes };
  }
}
