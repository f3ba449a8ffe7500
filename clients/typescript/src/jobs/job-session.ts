/**
 * Emulates the bidirectional job stream with server-streaming calls, for networks that cannot carry a bidirectional one. One loop receives,
 * by long polls or one open call, and another sends. Each call names the session and an offset, by which the gateway can detect lost or
 * repeated messages.
 */
import { randomUUID } from 'node:crypto';
import { EventEmitter } from 'node:events';
import type { ClientReadableStream } from '@grpc/grpc-js';
import { decodeMessage } from '@millrace/proto/fast-reader';
import { encodeMessage } from '@millrace/proto/fast-writer';
import { ExchangeWorkRequest, JobSessionService } from '@millrace/proto/v1/job_session';
import { type WorkRequest, WorkResponse } from '@millrace/proto/v1/job_stream';
import { anySignal } from '../calls/cancellation.ts';
import type { OpenStream, PinnedGateway, Transport } from '../calls/transport.ts';
import { invalidArgument, MillraceError } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';

/** What a job stream uses of its bidirectional call. It emits `data`, `drain`, `error` and `end`. */
export interface WorkCall extends EventEmitter {
  readonly writableEnded: boolean;
  write(message: WorkRequest): boolean;
  end(): void;
  cancel(): void;
}

/** How often a call is tried while a load balancer takes it to gateways that do not have the session. */
const TRIES_MAX = 64;
/** How much later than asked a gateway may answer, ms. */
const LATE_MS_MAX = 30_000;
/** A gateway lets no poll wait longer, ms. */
const WAIT_MS_MAX = 60_000;

const EXCHANGE = {
  path: JobSessionService.exchangeWork.path,
  requestSerialize: (request: ExchangeWorkRequest) => encodeMessage(ExchangeWorkRequest, request),
  responseDeserialize: (bytes: Buffer) => decodeMessage(WorkResponse, bytes),
};

type Call = OpenStream<ClientReadableStream<WorkResponse>>;

export class JobSession extends EventEmitter implements WorkCall {
  writableEnded = false;
  readonly #transport: Transport;
  readonly #options: CallOptions;
  readonly #waitMs: number;
  readonly #id = randomUUID();
  readonly #gateway: PinnedGateway = {};
  readonly #over = new AbortController();
  readonly #release: () => void;
  readonly #queued: WorkRequest[] = [];
  #received = 0n;
  #wakeSender = (): void => {};

  /** `waitMs` is the length of a long poll, or 0 for push. Rejects with UNAVAILABLE when no gateway is there. */
  static async open(transport: Transport, waitMs: number, options: CallOptions): Promise<OpenStream<WorkCall>> {
    if (waitMs < 0) throw invalidArgument(`Expected sessionWait to be 0 (push) or the length of a long poll, but got ${waitMs} ms`);
    const session = new JobSession(transport, Math.min(Math.ceil(waitMs), WAIT_MS_MAX), options);
    const first = await session.#start(session.#receiving()).catch((error: unknown) => {
      session.#release();
      throw error;
    });
    void Promise.all([session.#receive(first), session.#send()]).catch((error: unknown) => session.#finish(MillraceError.from(error)));
    return { stream: session, address: first.address, release: session.#release };
  }

  private constructor(transport: Transport, waitMs: number, options: CallOptions) {
    super();
    const { signal, release } = anySignal(options.signal, this.#over.signal);
    this.#transport = transport;
    this.#waitMs = waitMs;
    this.#options = { ...options, signal };
    this.#release = release;
  }

  /** Queues a message. It signals back pressure after each batch of outcomes, so that those of one round trip are merged into the next. */
  write(message: WorkRequest): boolean {
    this.#queued.push(message);
    this.#wakeSender();
    return message.outcomes === undefined;
  }

  end(): void {
    this.writableEnded = true;
    this.#wakeSender();
  }

  cancel(): void {
    this.#finish(new MillraceError('CANCELLED', 'Expected an open job session, but it was cancelled'));
  }

  async #receive(first: Call): Promise<void> {
    await this.#read(first);
    // A gateway always sends a first message, so an empty call means that an intermediary has ended it.
    if (this.#received === 0n) throw new MillraceError('UNIMPLEMENTED', 'Expected a job session to open, but its first call was empty');
    while (!this.#over.signal.aborted) await this.#exchange(this.#receiving());
  }

  async #send(): Promise<void> {
    for (let offset = 0n, close = false; !close && !this.#over.signal.aborted;) {
      if (this.#received === 0n || (this.#queued.length === 0 && !this.writableEnded)) {
        await new Promise<void>((resolve) => (this.#wakeSender = resolve));
        // The acknowledgement, outcomes and credits of one round of the event loop share a call.
        await new Promise(setImmediate);
        continue;
      }
      const messages = this.#queued.splice(0);
      close = this.writableEnded;
      await this.#exchange({ session: this.#id, offset, messages, close, waitMs: 0 });
      offset += BigInt(messages.length);
      if (messages.some(({ outcomes }) => outcomes !== undefined)) this.emit('drain');
    }
  }

  #receiving(): ExchangeWorkRequest {
    return { session: this.#id, offset: this.#received, messages: [], close: false, waitMs: this.#waitMs };
  }

  async #exchange(request: ExchangeWorkRequest): Promise<void> {
    for (let tries = 1; ; tries += 1) {
      try {
        return await this.#read(await this.#start(request));
      } catch (error) {
        if (tries === TRIES_MAX || MillraceError.from(error).code !== 'NOT_FOUND') throw error;
      }
    }
  }

  #start(request: ExchangeWorkRequest): Promise<Call> {
    const staysOpen = request.waitMs === 0 && request.messages.length === 0 && !request.close;
    const deadline = staysOpen ? undefined : request.waitMs + LATE_MS_MAX;
    return this.#transport.serverStream(EXCHANGE, request, undefined, { ...this.#options, deadline }, this.#gateway);
  }

  #read({ stream, release }: Call): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      let failure: Error | undefined;
      stream.on('data', (message: WorkResponse) => {
        if (this.#received++ === 0n) this.#wakeSender();
        this.emit('data', message);
      });
      // Settle on 'end', because the 'error' event can come before buffered messages have been read.
      stream.on('error', (error: Error) => (failure = error));
      stream.on('end', () => (failure === undefined ? resolve() : reject(failure)));
    }).finally(release);
  }

  #finish(error: MillraceError): void {
    if (this.#over.signal.aborted) return;
    this.#over.abort();
    this.#wakeSender();
    // As with a gRPC call, listeners are never called from within `open` or `cancel`.
    setImmediate(() => (error.code === 'OUT_OF_RANGE' ? this.emit('end') : this.emit('error', error)));
  }
}
