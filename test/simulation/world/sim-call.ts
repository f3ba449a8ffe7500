/** A call of a worker that gets jobs, as the handlers of a gateway see it. */
import { EventEmitter } from 'node:events';
import type { Failure, ServerStreamingCall } from '../../../broker/src/shell/api/wire/calls.ts';

export class SimCall<Request> extends EventEmitter implements ServerStreamingCall<Request, Buffer> {
  readonly request: Request;
  /** Resolves when the call has ended, with its failure if there is one. */
  readonly ended: Promise<Failure | undefined>;
  readonly #received: (message: Buffer) => void;
  readonly #resolve: (failure: Failure | undefined) => void;
  #isReachable = true;
  #hasEnded = false;

  constructor(request: Request, received: (message: Buffer) => void) {
    super();
    this.request = request;
    this.#received = received;
    let resolve: (failure: Failure | undefined) => void = () => undefined;
    this.ended = new Promise((settle) => {
      resolve = settle;
    });
    this.#resolve = resolve;
    this.on('error', (failure: Failure) => this.#end(failure));
  }

  get cancelled(): boolean {
    return this.#hasEnded;
  }

  sendHeaders(): void {}

  write(message: Buffer, sent?: (error?: Error | null) => void): boolean {
    if (!this.#isReachable || this.#hasEnded) return false;
    this.#received(message);
    sent?.(null);
    return true;
  }

  end(): void {
    this.#end(undefined);
  }

  /** The worker has died. Messages do not reach it, and the gateway learns of it with {@link cancel}. */
  lose(): void {
    this.#isReachable = false;
  }

  /** Ends the call from the side of the worker. */
  cancel(): void {
    this.#end(undefined);
  }

  #end(failure: Failure | undefined): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#resolve(failure);
    this.emit('cancelled');
  }
}
