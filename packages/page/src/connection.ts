/** Knows whether the broker answers, how far its history is behind, and when answers can have changed. */

import { signal } from '@preact/signals';
import type { Freshness } from '../../../broker/src/shell/downstream/read-model/queries.ts';
import { brokerNowMs, ticks } from './broker-clock.ts';
import { noteMissing, noteUnreached } from './fleet.ts';

/** Counts up when answers can have changed. */
export const changes = signal(0);

/** How many changes of many runs this page is sending. The broker reads their runs where it answers the queries of views. */
export const bulkChangesUnderWay = signal(0);

interface Connection {
  readonly behindMs: number;
  /** When the last answer came, milliseconds since 1970. */
  readonly answeredAtMs: number;
  readonly isLost: boolean;
  /** Finished instances that ended before may be missing. */
  readonly completeSince: string | null;
}

export const connection = signal<Connection>({ behindMs: 0, answeredAtMs: Date.now(), isLost: false, completeSince: null });

/** Answers are asked again at least this often, ms, also without an event: ages and lags grow by themselves. */
export const REFRESH_MS = 5_000;
/** The same for a view at rest, in multiples of that. A broker tells only of the changes of its own partitions. */
const REFRESHES_AT_REST = 12;

/** The view has a connection of its own, for the events of a run. */
export const followsRun = signal(false);
/** The view is up to date, and an event will tell it when that ends. */
export const isAtRest = signal(false);

export function noteAnswer({ behindMs, completeSince, missingClusters }: Freshness): void {
  noteMissing(missingClusters);
  connection.value = { behindMs, completeSince, answeredAtMs: brokerNowMs(), isLost: false };
}

export function noteLost(): void {
  if (!connection.value.isLost) connection.value = { ...connection.value, isLost: true };
}

let events: EventSource | undefined;

/** A browser opens at most six connections to one server. So hidden pages keep none, and only the page with the focus keeps two. */
function mayListen(): boolean {
  return !document.hidden && (!followsRun.peek() || document.hasFocus());
}

function listen(): void {
  events?.close();
  events = undefined;
  if (!mayListen()) return;
  changes.value++;
  events = new EventSource('/millrace/v1/changes');
  events.addEventListener('change', (event: MessageEvent<string>) => {
    const freshness = JSON.parse(event.data) as Freshness;
    noteUnreached(freshness.missingClusters);
    noteAnswer(freshness);
    changes.value++;
  });
  events.addEventListener('error', () => {
    // A closed one got an answer, such as that there is no history. Queries get the reason, too.
    if (events?.readyState !== EventSource.CLOSED) noteLost();
  });
}

/** Begins to follow the changes of the broker. */
export function follow(): void {
  const adjust = (): void => {
    if (mayListen() !== (events !== undefined)) listen();
  };
  followsRun.subscribe(adjust);
  document.addEventListener('visibilitychange', adjust);
  for (const name of ['focus', 'blur']) addEventListener(name, adjust);
  setInterval(() => {
    if (document.hidden) return;
    const isDue = ++ticks.value % REFRESHES_AT_REST === 0;
    const isTold = isAtRest.peek() && events?.readyState === EventSource.OPEN && !connection.peek().isLost;
    if (events?.readyState === EventSource.CLOSED) listen();
    else if (isDue || !isTold) changes.value++;
  }, REFRESH_MS);
}

/** Asks again from time to time, for a person who may not follow the changes. */
export function poll(): void {
  const refresh = (): void => {
    if (!document.hidden) changes.value++;
  };
  document.addEventListener('visibilitychange', refresh);
  setInterval(refresh, REFRESH_MS);
}
