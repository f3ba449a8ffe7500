/** The call object that handlers of streaming methods get. */
import { EventEmitter } from 'node:events';
import type { Status } from '../../../core/protocol/status.ts';
import type { Credentials, DuplexCall, Failure, ServerStreamingCall } from './calls.ts';
import type { Sent } from './frame-writer.ts';

/** What the call object needs of its stream. */
export interface CallOutput {
  readonly credentials: Credentials;
  sendHeaders(): void;
  sendMessage(message: unknown, sent?: Sent): boolean;
  whenRead?(read: () => void): boolean;
  finish(code: Status, details: string, statusDetails?: Buffer): void;
  /** Says whether the handler takes requests now. */
  setPaused(isPaused: boolean): void;
}

/** Serves handlers with one request as well as those with many. */
export class StreamingCall extends EventEmitter implements ServerStreamingCall<unknown, unknown>, DuplexCall<unknown, unknown> {
  readonly #output: CallOutput;
  readonly request: unknown;
  cancelled = false;

  constructor(output: CallOutput, request: unknown) {
    super();
    this.#output = output;
    this.request = request;
  }

  get credentials(): Credentials {
    return this.#output.credentials;
  }

  sendHeaders(): void {
    this.#output.sendHeaders();
  }

  write(message: unknown, sent?: Sent): boolean {
    return this.#output.sendMessage(message, sent);
  }

  whenRead(read: () => void): boolean {
    return this.#output.whenRead?.(read) ?? false;
  }

  end(): void {
    this.#output.finish(0, '');
  }

  pause(): void {
    this.#output.setPaused(true);
  }

  resume(): void {
    this.#output.setPaused(false);
  }

  /** Handlers end a call by emitting `error`, which must not throw when nobody listens for it. */
  override emit(event: string | symbol, ...details: unknown[]): boolean {
    if (event !== 'error') return super.emit(event, ...details);
    const failure = details[0] as Failure;
    this.#output.finish(failure.code, failure.details, failure.statusDetails);
    return this.listenerCount('error') > 0 && super.emit(event, failure);
  }

  /** Requests flow from the first listener on, but not before the caller has added its others. */
  override on(event: string | symbol, listener: (...details: never[]) => void): this {
    super.on(event, listener as (...details: unknown[]) => void);
    if (event === 'data') queueMicrotask(() => this.resume());
    return this;
  }
}
