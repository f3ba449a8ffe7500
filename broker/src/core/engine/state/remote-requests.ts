/** Requests between partitions: those sent and not answered yet, and those received and handled. */
import type { Value } from '../../protocol/value-types.ts';
import { AgeIndex, DueIndex } from './heap.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** Age at which an unanswered request is sent again for the first time. Milliseconds. */
export const SEND_RETRY_FIRST_MS = 10_000;
/** Longest wait between two attempts. Milliseconds. */
export const SEND_RETRY_MAX_MS = 300_000;

/** A row that waits for an answer of another partition. */
export interface SendAttempts {
  /** When the request was sent last. Milliseconds since 1970. */
  readonly sentAtMs: number;
  /** How often it was sent again. */
  readonly retries: number;
}

/**
 * What a row remembers of a request that is sent now; `before` is the same row while it waited for
 * the same answer.
 */
export function countAttempt(nowMs: number, before: SendAttempts | undefined): SendAttempts {
  return { sentAtMs: nowMs, retries: before === undefined ? 0 : before.retries + 1 };
}

/**
 * When a request is to be sent again: the wait doubles from {@link SEND_RETRY_FIRST_MS} up to
 * {@link SEND_RETRY_MAX_MS}.
 */
export function retryAtMs({ sentAtMs, retries }: SendAttempts): number {
  return sentAtMs + Math.min(SEND_RETRY_MAX_MS, SEND_RETRY_FIRST_MS * 2 ** Math.min(retries, 10));
}

/** One message under way. */
export interface MessageDeliveryRow {
  readonly value: Value<'MESSAGE'>;
  readonly sent: SendAttempts;
}

/**
 * Messages that elements of this partition publish on another one, until that one has acknowledged
 * them.
 */
export class MessageDeliveries {
  readonly table: Table<number, MessageDeliveryRow>;
  readonly unacknowledged: DueIndex<MessageDeliveryRow>;

  constructor(undoLog: UndoLog) {
    this.table = new Table('message-deliveries', undoLog);
    this.unacknowledged = new DueIndex(this.table, (row) => retryAtMs(row.sent));
  }
}

/** One signal; `value.deliverTo` are the partitions that have not acknowledged it. */
export interface SignalDeliveryRow {
  readonly value: Value<'SIGNAL'>;
  readonly sent: SendAttempts;
}

/** Signals of this partition that others have not acknowledged. */
export class Signals {
  readonly deliveries: Table<number, SignalDeliveryRow>;
  readonly unacknowledged: DueIndex<SignalDeliveryRow>;

  constructor(undoLog: UndoLog) {
    this.deliveries = new Table('signal-deliveries', undoLog);
    this.unacknowledged = new DueIndex(this.deliveries, (row) => retryAtMs(row.sent));
  }
}

/**
 * How long a request is remembered; its sender repeats it every few minutes until it hears an
 * answer. Milliseconds.
 */
export const HANDLED_REQUEST_KEPT_MS = 60 * 60_000;
export interface HandledRequestRow {
  readonly atMs: number;
}

/**
 * Requests of other partitions that were answered by doing something new: a repeat must not do it
 * again. By wire key of the thing that the sender passes on.
 */
export class HandledRequests {
  readonly table: Table<string, HandledRequestRow>;
  readonly byAge: AgeIndex<HandledRequestRow>;

  constructor(undoLog: UndoLog) {
    this.table = new Table('handled-requests', undoLog);
    this.byAge = new AgeIndex(this.table, HANDLED_REQUEST_KEPT_MS);
  }

  has(sourceKey: bigint): boolean {
    return this.table.has(String(sourceKey));
  }

  /** Remembers a request; some that are old enough are forgotten. */
  add(sourceKey: bigint, atMs: number): void {
    this.byAge.expireFew(atMs);
    this.table.put(String(sourceKey), { atMs });
  }
}
