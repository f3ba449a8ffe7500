/**
 * Emulates the bidirectional call of a job stream for clients that cannot use one. Such a job session consists of sending calls, which
 * bring the client's messages, and receiving calls (long polls), which take the gateway's. Each call has an offset, the number of messages
 * so far in its direction, by which a lost or repeated call is detected.
 */

import { EventEmitter } from 'node:events';
import type { ExchangeWorkRequest } from '@millrace/proto/v1/job_session';
import type { WorkRequest } from '@millrace/proto/v1/job_stream';
import { status } from '../../../core/protocol/status.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import type { DuplexCall, Failure, ServerStreamingCall } from '../wire/calls.ts';
import { jobStreamMessage } from './job-stream-messages.ts';

export type ExchangeCall = ServerStreamingCall<ExchangeWorkRequest, Buffer>;

/** A session without a receiving call is forgotten after this time, ms. */
const UNATTENDED_MS_MAX = 30_000;
/**
 * Longest wait of a poll, ms. It caps the client's value, which may overflow a timer. The job stream's keepalive ends a poll sooner anyway.
 */
const WAIT_MS_MAX = 60_000;
/** While so many messages wait for a receiving call, nothing more is read from the client. */
const QUEUED_MESSAGES_MAX = 1_000;

const ENDED = refuse(status.OUT_OF_RANGE, 'the job session has ended');
const ABANDONED = refuse(status.UNAVAILABLE, 'the client has stopped receiving; open a new job session');
const OUT_OF_ORDER = refuse(status.ABORTED, 'a call of the job session was lost or repeated; open a new job session');

interface Outgoing {
  readonly message: Buffer;
  readonly sent: (() => void) | undefined;
}

export class JobSessionCall extends EventEmitter implements DuplexCall<WorkRequest, Buffer> {
  readonly #timers: Timers;
  readonly #forget: () => void;
  /** Messages that wait for a receiving call. */
  readonly #queued: Outgoing[] = [];
  /** Messages that a receiving call has taken, and that have not left the process yet. */
  readonly #leaving = new Set<Outgoing>();
  #receiver: ExchangeCall | undefined;
  #sender: ExchangeCall | undefined;
  #messagesWritten = 0;
  #messagesRead = 0;
  #isPaused = false;
  #isHalfClosed = false;
  /** What calls are told once the session has ended. */
  #status: Failure | undefined;
  /** Ends the long poll, or without a receiving call, the session. */
  #cancelTimer: Cancel | undefined;

  /** `forget` is called when the session expects no more calls. */
  constructor(timers: Timers, forget: () => void) {
    super();
    this.#timers = timers;
    this.#forget = forget;
    this.on('error', (failure: Failure) => {
      // On a failure, the job stream gives back every job that is not marked as sent. So drop the queued messages, which the client must
      // not get any more, and mark those already written as sent, because the client may get them.
      this.#queued.length = 0;
      for (const outgoing of this.#leaving) this.#left(outgoing);
      this.#finish(failure);
    });
  }

  get cancelled(): boolean {
    return this.#status !== undefined;
  }

  addReceiver(call: ExchangeCall): void {
    const { offset, waitMs } = call.request;
    if (this.#receiver !== undefined || Number(offset) !== this.#messagesWritten) this.dispose(OUT_OF_ORDER);
    this.#receiver = call;
    this.#cancelTimer?.();
    if (waitMs > 0) this.#cancelTimer = this.#timers.schedule(Math.min(waitMs, WAIT_MS_MAX), () => this.#endPoll(call));
    call.on('cancelled', () => {
      if (this.#receiver !== call) return;
      this.#receiver = undefined;
      this.#leaving.clear();
      this.dispose(ABANDONED);
    });
    this.#flush();
    this.#read();
  }

  addSender(call: ExchangeCall): void {
    if (this.#sender !== undefined || this.#isHalfClosed || Number(call.request.offset) !== this.#messagesRead) this.dispose(OUT_OF_ORDER);
    if (this.#status !== undefined) return void call.emit('error', this.#status);
    this.#sender = call;
    this.#read();
  }

  /** Breaks the session, and does not wait for a further call to tell the client. */
  dispose(refusal: Refusal): void {
    this.emit('error', grpcError(refusal));
    this.#cancelTimer?.();
    this.#forget();
  }

  /** An empty message tells the client that the session is open. */
  sendHeaders(): void {
    this.write(jobStreamMessage({}));
  }

  write(message: Buffer, sent?: () => void): boolean {
    this.#queued.push({ message, sent });
    this.#flush();
    return true;
  }

  end(): void {
    this.#finish(grpcError(ENDED));
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    queueMicrotask(() => this.#read());
  }

  #read(): void {
    while (this.#sender !== undefined && !this.#isPaused && this.#queued.length < QUEUED_MESSAGES_MAX) {
      const { messages, offset, close } = this.#sender.request;
      const message = messages[this.#messagesRead - Number(offset)];
      if (message !== undefined) {
        this.#messagesRead++;
        this.emit('data', message);
        continue;
      }
      this.#sender.end();
      this.#sender = undefined;
      this.#isHalfClosed = close;
      if (close) this.emit('end');
    }
  }

  #flush(): void {
    const call = this.#receiver;
    if (call === undefined) return;
    const isFirst = this.#queued.length > 0 && Number(call.request.offset) === this.#messagesWritten;
    if (isFirst && call.request.waitMs > 0) atEndOfRound(() => this.#endPoll(call));
    for (let next = this.#queued.shift(); next !== undefined; next = this.#queued.shift()) this.#writeTo(call, next);
    if (this.#status === undefined) return;
    this.#receiver = undefined;
    this.#cancelTimer?.();
    this.#forget();
    call.emit('error', this.#status);
  }

  #writeTo(call: ExchangeCall, outgoing: Outgoing): void {
    this.#messagesWritten++;
    this.#leaving.add(outgoing);
    call.write(outgoing.message, (error) => {
      if (error === null || error === undefined) this.#left(outgoing);
    });
  }

  #left(outgoing: Outgoing): void {
    if (this.#leaving.delete(outgoing)) outgoing.sent?.();
  }

  #endPoll(call: ExchangeCall): void {
    if (this.#receiver !== call) return;
    this.#receiver = undefined;
    this.#cancelTimer?.();
    this.#cancelTimer = this.#timers.schedule(UNATTENDED_MS_MAX, () => this.dispose(ABANDONED));
    call.end();
  }

  #finish(failure: Failure): void {
    if (this.#status !== undefined) return;
    this.#status = failure;
    // The receiving call brings the failure, behind the jobs that are on their way.
    this.#sender?.end();
    this.#sender = undefined;
    this.#flush();
    this.emit('cancelled');
  }
}
