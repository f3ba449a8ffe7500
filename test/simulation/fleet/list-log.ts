/** What the logs of a fleet say about its list: the periods in which a cluster was given up, or a home was forced. */
import type { Schedule } from '../../../broker/src/core/engine/fleet/schedule-copy.ts';
import { entryOf, type FleetList, isNewerList } from '../../../broker/src/core/protocol/fleet-list.ts';
import { clusterOfKey, wireKey } from '../../../broker/src/core/protocol/key.ts';
import type { Span } from '../world/world.ts';
import type { Period } from './excuses.ts';
import type { Version } from './logs.ts';
import { TICKS } from './models.ts';

/** After all have a new list, they open their subscriptions anew, and proxies hear of that. Milliseconds. */
export const REOPEN_MS_MAX = 2_000;
/** Longest way of a copy of the due dates from the home into the log of another cluster, in milliseconds. */
const COPY_MS_MAX = 1_500;

interface Change {
  readonly partition: number;
  readonly clusterId: number;
  readonly atMs: number;
  readonly list: FleetList;
}

type Test = (list: FleetList) => boolean;

const clusterOf = (partition: number): number => clusterOfKey(wireKey(partition, 1));
const termOf = ({ epoch, forcedBy }: FleetList): string => `${epoch} ${forcedBy}`;

export class ListLog {
  /** The oldest first. */
  readonly #changes: Change[] = [];
  /** When a cluster has got the due dates of the home, and how many firings of the cycle were left in them. */
  readonly #copies: { readonly clusterId: number; readonly atMs: number; readonly left: number }[] = [];
  /** The firings of the cycle that the logs have, each by the repetitions of its timer. */
  readonly #fired = new Set<number>();

  note(partition: number, atMs: number, list: FleetList): void {
    const place = this.#changes.findLastIndex((change) => change.atMs <= atMs) + 1;
    this.#changes.splice(place, 0, { partition, clusterId: clusterOf(partition), atMs, list });
  }

  noteCopy(partition: number, atMs: number, schedule: Schedule): void {
    const left = Math.min(TICKS, ...schedule.map(({ timers }) => timers[0]?.repetitions ?? 0));
    this.#copies.push({ clusterId: clusterOf(partition), atMs, left });
  }

  noteFiring(repetitions: number): void {
    this.#fired.add(repetitions);
  }

  /**
   * The firings that no log has, numbered from 1, and when the first copy that told a cluster of each was under way. One copy tells
   * of several if the cluster was out of reach.
   */
  missingFirings(clusterId: number): readonly { readonly number: number; readonly span: Span }[] {
    return Array.from({ length: TICKS }, (_, index) => TICKS - index).flatMap((repetitions, index) => {
      const copy = this.#copies.find((one) => one.clusterId === clusterId && one.left < repetitions);
      if (copy === undefined || this.#fired.has(repetitions)) return [];
      return { number: index + 1, span: { fromMs: copy.atMs - COPY_MS_MAX, untilMs: copy.atMs } };
    });
  }

  /** The newest list that a cluster had at a time. */
  at(clusterId: number, atMs: number): FleetList | undefined {
    return this.#changes.findLast((change) => change.clusterId === clusterId && change.atMs <= atMs)?.list;
  }

  /** A period that has not ended lasts until `nowMs`. */
  periods(versions: readonly Version[], nowMs: number): readonly Period[] {
    const lostIds = new Set(this.#changes.flatMap(({ list }) => list.clusters.flatMap(({ id, state }) => (state === 'lost' ? id : []))));
    return [...[...lostIds].flatMap((id) => this.#givenUp(id, nowMs)), ...this.#forced(versions, nowMs)];
  }

  #givenUp(clusterId: number, nowMs: number): readonly Period[] {
    const stateIn = (list: FleetList): string => entryOf(list, clusterId)?.state ?? 'removed';
    const isBack: Test = (list) => ['active', 'draining'].includes(stateIn(list));
    return this.#spans((list) => stateIn(list) === 'lost', isBack, nowMs).flatMap(({ fromMs, untilMs: backMs }): Period[] => {
      const untilMs = backMs + REOPEN_MS_MAX;
      const during = this.#changes.filter(({ atMs }) => atMs >= fromMs && atMs <= backMs);
      const first = during.find(({ list }) => stateIn(list) === 'lost')?.list;
      const lacksAny: Test = (list) =>
        isNewerList(list, first) && first?.clusters.some(({ id }) => entryOf(list, id) === undefined) === true;
      const from = (kind: Period['kind'], begins: Test): readonly Period[] =>
        during
          .filter(({ list }) => begins(list))
          .slice(0, 1)
          .map(({ atMs }) => ({ kind, fromMs: atMs, untilMs }));
      return [
        { kind: 'givenUp', fromMs, untilMs },
        ...from('removed', (list) => stateIn(list) === 'removed'),
        ...from('anyRemoved', lacksAny),
      ];
    });
  }

  #forced(versions: readonly Version[], nowMs: number): readonly Period[] {
    const firsts = new Map(this.#changes.toReversed().map((change) => [termOf(change.list), change]));
    return [...firsts].flatMap(([term, { list: forced, atMs }]): Period[] => {
      if (forced.epoch <= 1) return [];
      const prevailing = this.#newest(forced);
      const isInformed: Test = (list) => list.epoch > forced.epoch || termOf(list) === prevailing;
      const untilMs = this.#spans((list) => termOf(list) === term, isInformed, nowMs, 1)[0]?.untilMs ?? nowMs;
      const known = versions.filter((one) => clusterOf(one.partition) === forced.homeId && one.atMs <= atMs);
      const lacked = versions.filter(
        (one) => !known.some(({ processId, version }) => processId === one.processId && version === one.version),
      );
      const copy = this.#copies.findLast((one) => one.clusterId === forced.homeId && one.atMs < atMs) ?? this.#changes[0];
      const fromMs = (copy?.atMs ?? atMs) - COPY_MS_MAX;
      const formers = new Set(this.#changes.map(({ clusterId }) => clusterId).filter((id) => id !== forced.homeId));
      return [
        ...[...formers].map((clusterId): Period => ({ kind: 'formerHome', clusterId, fromMs, untilMs })),
        { kind: 'uncopied', fromMs: Math.min(atMs, ...lacked.map((one) => one.atMs)), untilMs },
      ];
    });
  }

  /** Of two homes that were forced at once, the one that has prevailed. */
  #newest(forced: FleetList): string {
    return termOf(this.#changes.findLast(({ list }) => list.epoch === forced.epoch)?.list ?? forced);
  }

  /** Each begins when one partition gets a list that `begins`, and ends when all that are in the fleet have one that `ends`. */
  #spans(begins: Test, ends: Test, nowMs: number, countMax = Infinity): readonly Span[] {
    const spans: Span[] = [];
    const newest = new Map<number, Change>();
    let fromMs: number | undefined;
    for (const change of this.#changes) {
      newest.set(change.partition, change);
      if (begins(change.list)) fromMs ??= change.atMs;
      const members = [...newest.values()].filter(({ clusterId, list }) => entryOf(list, clusterId) !== undefined);
      if (fromMs === undefined || !members.every(({ list }) => ends(list))) continue;
      if (spans.push({ fromMs, untilMs: change.atMs }) === countMax) return spans;
      fromMs = undefined;
    }
    return fromMs === undefined ? spans : [...spans, { fromMs, untilMs: nowMs }];
  }
}
