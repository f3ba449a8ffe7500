/** Knows whether the broker answers, how far its history is behind, and when answers can have changed. */

import { signal } from '@preact/signals';
import type { Freshness } from '../../../broker/src/shell/downstream/read-model/questions.ts';
import { brokerNowMs } from './broker-clock.ts';
import { noteMissing, noteUnreached } from './fleet.ts';

/** Counts up when answers can have changed. */
export const changes = signal(0);

/** How many changes of many runs this page is sending. The broker reads their runs where it answers the questions of views. */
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
const REFRESH_MS = 5_000;

export function noteAnswer({ behindMs, completeSince, missingClusters }: Freshness): void {
  noteMissing(missingClusters);
  connection.value = { behindMs, completeSince, answeredAtMs: brokerNowMs(), isLost: false };
}

export function noteLost(): void {
  if (!connection.value.isLost) connection.value = { ...connection.value, isLost: true };
}

let events: EventSource | undefined;

/** A browser opens at most six connections to one server, so hidden pages give theirs back. */
function listen(): void {
  events?.close();
  events = undefined;
  if (document.hidden) return;
  changes.value++;
  events = new EventSource('/millrace/v1/changes');
  events.addEventListener('change', (event: MessageEvent<string>) => {
    const freshness = JSON.parse(event.data) as Freshness;
    noteUnreached(freshness.missingClusters);
    noteAnswer(freshness);
    changes.value++;
  });
  events.addEventListener('error', () => {
    // A closed one got an answer, such as that there is no history. Questions get the reason, too.
    if (events?.readyState !== EventSource.CLOSED) noteLost();
  });
}

/** Begins to follow the changes of the broker. */
export function follow(): void {
  listen();
  document.addEventListener('visibilitychange', listen);
  setInterval(() => {
    if (document.hidden) return;
    if (events?.readyState === EventSource.CLOSED) listen();
    else changes.value++;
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
