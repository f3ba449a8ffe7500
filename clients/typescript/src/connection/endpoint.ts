/** The connection to one gateway: its channel, its state, and the backoff after failures. */

import { type ChannelCredentials, type ChannelOptions, Client, connectivityState, status } from '@grpc/grpc-js';
import { exponentialBackoffMs } from '../calls/backoff.ts';
import { timerMs } from '../calls/cancellation.ts';
import { CommandSender } from '../calls/command-sender.ts';
import type { UnaryCall, UnaryDone } from '../calls/unary-call.ts';
import { type ErrorDetails, MillraceError } from '../errors/errors.ts';
import { type GatewaySilence, HEALTH_CHECK_PATH } from './gateway-silence.ts';
import type { CredentialsSource } from './tls.ts';

/** How an endpoint connects. */
export interface EndpointSettings {
  readonly credentials: CredentialsSource;
  readonly channel: ChannelOptions;
  /** How long a connection may take to come up, ms. */
  readonly connectTimeoutMs: number;
}

/** Backoff after the first failed connection or call, ms. It doubles with each further failure. */
const BACKOFF_MIN_MS = 200;
/** Longest backoff, ms. */
const BACKOFF_MAX_MS = 1_000;
/** How long a failed channel may take to say why it failed, ms. */
const CAUSE_TIMEOUT_MS = 100;

/** One gateway of a cluster. It connects when it is first needed. */
export class Endpoint {
  /** host:port. */
  readonly address: string;
  /** Tracks whether the gateway still responds. Shared with the client's other connections to it. */
  readonly silence: GatewaySilence;
  readonly #settings: EndpointSettings;
  readonly #commands = new CommandSender();
  #credentials: ChannelCredentials;
  #client: Client;
  #isClosed = false;
  /** The attempt to connect that is under way; shared by all who wait for it. */
  #connecting: Promise<void> | undefined;
  /** Failed connections and calls since the last good one. */
  #failures = 0;
  #backoffUntilMs = 0;

  constructor(address: string, settings: EndpointSettings, silence: GatewaySilence) {
    this.address = address;
    this.silence = silence;
    this.#settings = settings;
    this.#credentials = settings.credentials();
    this.#client = new Client(address, this.#credentials, settings.channel);
  }

  /** Makes the calls. It is another object after the channel was replaced. */
  get client(): Client {
    return this.#client;
  }

  /** Whether it is connected at this moment. */
  get isReady(): boolean {
    return this.#client.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** Other gateways are tried first until this moment, ms since the epoch; 0: none has failed. */
  get backoffUntilMs(): number {
    return this.#backoffUntilMs;
  }

  /** Starts a short call, which may be multiplexed with others of the same `identity` (metadata). Returns a function that cancels it. */
  startCommand(call: UnaryCall, identity: string, done: UnaryDone): () => void {
    return this.#commands.start(this.#client, call, identity, done);
  }

  /** Resolves with whether the gateway answers within a second. */
  probe(): Promise<boolean> {
    return this.silence.probe(this.#client);
  }

  /**
   * Must be called with the gRPC status of each call that has ended. A gateway may be connected and of no
   * use: its process stands still, or it does not reach the other brokers.
   */
  ended(code: number): void {
    if (code === status.CANCELLED) return;
    if (code === status.UNAVAILABLE || code === status.DEADLINE_EXCEEDED) this.#fail();
    else this.#succeed();
  }

  /** Must be called when it is chosen for a call. After failures that call is a probe, and other calls avoid the gateway until it ends. */
  chosen(): void {
    if (this.#failures > 0) this.#backoffUntilMs = Date.now() + BACKOFF_MAX_MS;
  }

  /**
   * Resolves when it is connected. Rejects with UNAVAILABLE (`notWritten`) when that fails or takes
   * too long.
   */
  connect(): Promise<void> {
    this.#connecting ??= this.#connectOnce();
    return this.#connecting;
  }

  /** Closes the channel. */
  close(): void {
    this.#isClosed = true;
    this.#commands.close();
    this.#client.close();
  }

  async #connectOnce(): Promise<void> {
    try {
      if (this.isReady) return;
      await this.#waitUntilReady();
      this.silence.connected();
      this.#succeed();
    } catch (error) {
      const cause = await this.#causeOfFailure();
      this.#fail();
      throw cause === undefined ? error : this.#unreachable('failed', cause, error);
    } finally {
      this.#connecting = undefined;
    }
  }

  #succeed(): void {
    this.#failures = 0;
    this.#backoffUntilMs = 0;
  }

  #fail(): void {
    this.#backoffUntilMs = Date.now() + exponentialBackoffMs({ firstMs: BACKOFF_MIN_MS, maxMs: BACKOFF_MAX_MS }, this.#failures);
    this.#failures += 1;
  }

  #waitUntilReady(): Promise<void> {
    this.#renewCredentials();
    const { connectTimeoutMs } = this.#settings;
    const channel = this.#client.getChannel();
    const untilMs = Date.now() + timerMs(connectTimeoutMs);
    return new Promise<void>((resolve, reject) => {
      // A failure that was there before counts only within its backoff; after that the channel
      // tries again.
      let countsFailure = channel.getConnectivityState(false) === connectivityState.TRANSIENT_FAILURE && Date.now() < this.#backoffUntilMs;
      const check = (timeout?: Error): void => {
        try {
          const state = channel.getConnectivityState(true);
          if (state === connectivityState.READY) return resolve();
          if (timeout !== undefined) {
            // A channel resolves the name again only after a failure. One that hangs on an obsolete IP address would wait forever.
            this.#replaceChannel();
            return reject(this.#unreachable('timedOut', `there was no connection within ${connectTimeoutMs} ms`));
          }
          if (state === connectivityState.TRANSIENT_FAILURE && countsFailure)
            return reject(this.#unreachable('failed', 'the connection failed'));
          countsFailure = true;
          channel.watchConnectivityState(state, untilMs, check);
        } catch (error) {
          reject(this.#unreachable('failed', 'the client was closed', error));
        }
      };
      check();
    });
  }

  /** Uses certificates that were replaced since the last connection. */
  #renewCredentials(): void {
    const newest = this.#settings.credentials();
    if (newest === this.#credentials) return;
    this.#credentials = newest;
    this.#replaceChannel();
  }

  /** Calls that are open on the old channel go on to their end. */
  #replaceChannel(): void {
    if (this.#isClosed) return;
    this.#commands.close();
    this.#client.close();
    this.#client = new Client(this.address, this.#credentials, this.#settings.channel);
  }

  /**
   * A channel does not say why it failed. But it answers a call with the cause at once, without
   * touching the network.
   */
  #causeOfFailure(): Promise<string | undefined> {
    return new Promise((resolve) => {
      try {
        const bytes = () => Buffer.alloc(0);
        const deadline = Date.now() + CAUSE_TIMEOUT_MS;
        this.#client.makeUnaryRequest(HEALTH_CHECK_PATH, bytes, bytes, {}, { deadline }, (error) =>
          resolve(error?.code === status.UNAVAILABLE ? connectionCause(error.details) : undefined),
        );
      } catch {
        // The client was closed meanwhile.
        resolve(undefined);
      }
    });
  }

  #unreachable(connect: ErrorDetails['connect'], why: string, cause?: unknown): MillraceError {
    const { address } = this;
    const reason = `Expected to reach the gateway at ${address}, but ${why}`;
    return new MillraceError('UNAVAILABLE', reason, { retryable: true, details: { address, reason, notWritten: true, connect }, cause });
  }
}

/** What it means when the server at the address does not speak HTTP/2. */
const NO_GRPC = 'this is not a gRPC port. Use the port of the gateway (26500 by default), not that of the management server (9600)';
/** What it means when the server does not answer the handshake of TLS with TLS. */
const NO_TLS = 'it does not speak TLS. Leave out https://, grpcs:// and the settings for TLS, or give the gateway a certificate';
/** What it means when the server takes the connection and ends it without a word. */
const CLOSED_AT_ONCE =
  'it closed the connection without an answer. If it is not just stopping, use the port of the gateway (26500 by default), not the one between brokers (26502). If the gateway has TLS, write grpcs:// before the address';

/**
 * Takes the cause out of the text of grpc-js: 'No connection established. Last error: CAUSE.
 * Resolution note: NOTE'.
 */
function connectionCause(details: string): string {
  const [, cause = details] = /Last error: (.*?)(?:\. Resolution note:.*)?$/s.exec(details) ?? [];
  if (cause.includes('Protocol error')) return NO_GRPC;
  if (/wrong version number|packet length too long/.test(cause)) return NO_TLS;
  if (cause.startsWith('Failed to connect')) return CLOSED_AT_ONCE;
  return cause.replace(/^(?:Error: )+/, '').trim();
}
