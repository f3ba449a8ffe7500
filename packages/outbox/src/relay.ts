/**
 * The relay of the transactional outbox: a loop that leases due rows of the PostgreSQL table, sends them to the broker, deletes those that
 * have taken effect, and records the failures of the others.
 */

import type { EventEmitter } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Duration, parseDuration } from '@millrace/client';
import { checkNames } from '@millrace/client/internal';
import pRetry from 'p-retry';
import { type Commands, deliver, REFUSED_REQUEST_ID } from './deliver.ts';
import { claim, type Failure, invalid, type Queryable, type Row, settle, type TableOptions, tableOf, unmark } from './table.ts';
import { withTimeLimit } from './time-limit.ts';

export interface RelayOptions extends TableOptions {
  /** A pool, or anything else that commits each statement by itself. `asQueryable` makes one of the client of an ORM. */
  readonly pool: Queryable;
  /** What `createClient` returns. */
  readonly client: Commands;
  /** Rows that are sent at once. Default: 100; at most 1,000. */
  readonly batchSize?: number | undefined;
  /** Pause while no row is due. Default: '500ms'. */
  readonly pollInterval?: Duration | undefined;
  /** After this time, another relay takes the rows of one that has died. A try has half of it. Default: '20s'; from '1s' to '1m'. */
  readonly lease?: Duration | undefined;
  /** Gets errors of the database and its pool, and one error for each batch in which rows have failed. Default: `console.error`. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

export interface Relay {
  /** Resolves when the present batch is finished. It closes neither the pool nor the client. */
  stop(): Promise<void>;
}

const NAMES = { pool: true, client: true, table: true, batchSize: true, pollInterval: true, lease: true, onError: true };
const BATCH_SIZE_MAX = 1_000;
const LEASE_MS = { min: 1_000, max: 60_000 };
/** Node fires a timer with a longer time at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** After an error of the database, the relay tries again every two seconds until it is stopped. */
const DATABASE_RETRIES = { retries: Number.POSITIVE_INFINITY, minTimeout: 2_000, factor: 1 };

/** Sends committed rows until it is stopped. Any number of relays may run. Throws MillraceError INVALID_ARGUMENT for wrong options. */
export function relayOutbox(options: RelayOptions): Relay {
  checkNames('options of relayOutbox', options, NAMES);
  // oxlint-disable-next-line no-console -- Failures must not go unnoticed by default.
  const { pool, client, batchSize = 100, onError = console.error } = options;
  const [table, pollMs, leaseMs] = [
    tableOf(options),
    parseDuration(options.pollInterval ?? '500ms'),
    parseDuration(options.lease ?? '20s'),
  ];
  if (typeof pool?.query !== 'function' || typeof client?.enqueue !== 'function') throw invalid('Expected the options pool and client');
  if (!Number.isInteger(batchSize) || batchSize < 1 || batchSize > BATCH_SIZE_MAX)
    throw invalid(`Expected a batchSize from 1 to ${BATCH_SIZE_MAX}, but got ${batchSize}`);
  if (leaseMs < LEASE_MS.min || leaseMs > LEASE_MS.max) throw invalid(`Expected a lease from '1s' to '1m', but got ${leaseMs} ms`);
  if (pollMs <= 0) throw invalid(`Expected a pollInterval above 0, but got ${pollMs} ms`);

  const database = withTimeLimit(pool, leaseMs);

  /** Resolves with the pause before the next batch. */
  async function relayBatch(): Promise<number> {
    const untilMs = Date.now() + leaseMs / 2;
    const rows = await claim(database, table, batchSize, leaseMs);
    if (rows.length === 0) return pollMs;
    const outcomes = await deliverAll(rows, untilMs);
    const done = rows.filter((_, index) => outcomes[index] === undefined).map(({ id }) => id);
    const failures = outcomes.filter((failure) => failure !== undefined);
    await settle(database, table, done, failures);
    const worst = failures.find((failure) => failure.is_final) ?? failures[0];
    if (worst !== undefined)
      report(new Error(`${failures.length} of ${rows.length} rows of ${table} failed. Row ${worst.id}: ${worst.error}`));
    return done.length > 0 || failures.some((failure) => failure.is_own_fault) ? 0 : pollMs;
  }

  async function deliverAll(rows: readonly Row[], untilMs: number): Promise<readonly (Failure | undefined)[]> {
    const outcomes = await Promise.all(rows.map((row) => deliver(client, row, untilMs)));
    const refused = rows.filter((_, index) => outcomes[index] === REFUSED_REQUEST_ID).map((row) => ({ ...row, lasting: 0 }));
    if (refused.length > 0) await unmark(database, table, refused);
    const again = (refused.length > 0 ? await deliverAll(refused, untilMs) : []).values();
    return outcomes.map((outcome) => (outcome === REFUSED_REQUEST_ID ? again.next().value : outcome));
  }

  function report(error: unknown): void {
    // A logger that throws or rejects must not end the relay.
    new Promise((resolve) => resolve(onError(error))).catch(() => undefined);
  }

  /** p-retry gives up at a TypeError and at what is no Error, and a pool may throw anything. */
  function reportAndRetry(cause: unknown): never {
    report(cause);
    throw new Error('The batch has failed', { cause });
  }

  const stopping = new AbortController();
  async function run(): Promise<void> {
    // A pool of `pg` ends the process if it loses an idle connection and has no error listener. A relay always has an idle connection.
    const events = pool as Partial<EventEmitter>;
    events.on?.('error', report);
    const { signal } = stopping;
    while (!signal.aborted) {
      // Both reject only when the relay is stopped.
      await pRetry(() => relayBatch().catch(reportAndRetry), { ...DATABASE_RETRIES, signal })
        .then((pauseMs) => sleep(Math.min(pauseMs, TIMER_MS_MAX), undefined, { signal }))
        .catch(() => undefined);
    }
    events.off?.('error', report);
  }

  const running = run();
  return {
    stop() {
      stopping.abort();
      return running;
    },
  };
}
