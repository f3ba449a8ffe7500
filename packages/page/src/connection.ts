/**
 * Tracks the page's connection to the broker: whether it answers, how far its history (the database behind all queries) lags, and when
 * views should repeat their queries. The broker announces changes by server-sent events, and a timer covers the rest.
 */

import { signal } from '@preact/signals';
import type { Freshness } from '../../../broker/src/shell/downstream/read-model/queries.ts';
import { brokerNowMs, ticks } from './broker-clock.ts';
import { noteMissing, noteUnreached } from './fleet.ts';

/** Is incremented when answers may have changed. Views then repeat their queries. */
export const changes = signal(0);

/**
 * How many bulk actions on runs (enqueued jobs) this page is sending. The broker looks their runs up in the history, so views slow their
 * own queries meanwhile.
 */
export const bulkChangesUnderWay = signal(0);

interface Connection {
  readonly behindMs: number;
  /** When the last answer came, milliseconds since 1970. */
  readonly answeredAtMs: number;
  readonly isLost: boolean;
  /** The history may lack finished instances that ended before this time. Null: it is complete. */
  readonly completeSince: string | null;
}

export const connection = signal<Connection>({ behindMs: 0, answeredAtMs: Date.now(), isLost: false, completeSince: null });

/** Answers are asked again at least this often, ms, also without an event: ages and lags grow by themselves. */
export const REFRESH_MS = 5_000;
/**
 * A view at rest (see {@link isAtRest}) still asks again after so many of those periods, because a broker announces only the changes of its
 * own partitions.
 */
const REFRESHES_AT_REST = 12;

/** Whether the view has an event stream of its own, for the run that it shows. */
export const followsRun = signal(false);
/** Whether the view is up to date, and its own event stream will tell it of the next change. Periodic refreshes are then mostly skipped. */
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
    // A closed stream means that the broker has answered with an error, such as that it has no history. That is no lost connection, and
    // queries will show the reason.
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

/** Refreshes periodically instead, for a person who lacks the permission to subscribe to the changes. */
export function poll(): void {
  const refresh = (): void => {
    if (!document.hidden) changes.value++;
  };
  document.addEventListener('visibilitychange', refresh);
  setInterval(refresh, REFRESH_MS);
}
