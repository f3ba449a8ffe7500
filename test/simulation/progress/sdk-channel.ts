/** Takes the place of the channel of grpc-js, so that the whole client runs on simulated lines and opens no socket. */
import { createRequire } from 'node:module';
import { connectivityState, type InterceptingListener, Metadata, status } from '@grpc/grpc-js';
import { readRequestHead } from '../../../broker/src/shell/api/wire/request-head.ts';
import type { CallFailure, Channel, ChannelStream } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { statusDetails } from '../../../broker/src/shell/gateway/service/requests/status-details.ts';
import type { SimCallOptions } from '../fleet/sim-grpc.ts';
import { replacing, withMember } from '../planted-member.ts';

const channelModule = createRequire(import.meta.url)('@grpc/grpc-js/build/src/channel.js') as object;
const unchanged = (bytes: Buffer): Buffer => bytes;

/** While `run` lasts, each client of grpc-js gets its channel from `open`. It is called with `new`, so it cannot be an arrow function. */
export function withChannels<T>(open: (address: string) => SdkChannel, run: () => Promise<T>): Promise<T> {
  return withMember(replacing(channelModule, 'ChannelImplementation', open), run);
}

export class SdkChannel {
  readonly #channel: Channel;
  readonly #enter: () => void;

  /** `enter` is called before the client learns of anything. */
  constructor(channel: Channel, enter: () => void) {
    this.#channel = channel;
    this.#enter = enter;
  }

  getConnectivityState(): connectivityState {
    return connectivityState.READY;
  }

  createCall(path: string, deadline: Date | number): object {
    return new SdkCall(this.#channel, this.#enter, path, Number(deadline) - Date.now());
  }

  /** As in grpc-js, open calls go on. */
  close(): void {}
}

class SdkCall {
  readonly #channel: Channel;
  readonly #enter: () => void;
  readonly #path: string;
  readonly #timeoutMs: number | undefined;
  readonly #unread: Buffer[] = [];
  #stream: ChannelStream<Buffer> | undefined;
  #listener: InterceptingListener | undefined;
  #isReading = false;
  #hasSucceeded = false;

  constructor(channel: Channel, enter: () => void, path: string, timeoutMs: number) {
    this.#channel = channel;
    this.#enter = enter;
    this.#path = path;
    this.#timeoutMs = Number.isFinite(timeoutMs) ? timeoutMs : undefined;
  }

  start(metadata: Metadata, listener: InterceptingListener): void {
    this.#listener = listener;
    const head = readRequestHead(Object.entries(metadata.getMap()).map(([name, value]) => ({ name, value: String(value) })));
    const options: SimCallOptions = { timeoutMs: this.#timeoutMs, credentials: { ...head, certificateName: undefined } };
    const message = (bytes: Buffer): void => {
      this.#enter();
      this.#unread.push(bytes);
      this.#deliver();
    };
    const ended = (failure: CallFailure | undefined): void => {
      this.#enter();
      if (failure) return this.#end(failure.code, failure.problem, statusDetails(failure));
      this.#hasSucceeded = true;
      this.#deliver();
    };
    const method = { path: this.#path, requestSerialize: unchanged, responseDeserialize: unchanged };
    this.#stream = this.#channel.stream(method, { message, ended }, options);
  }

  sendMessageWithContext({ callback }: { readonly callback?: () => void }, message: Buffer): void {
    this.#stream?.write(message);
    if (callback) process.nextTick(callback);
  }

  startRead(): void {
    this.#isReading = true;
    process.nextTick(() => this.#deliver());
  }

  halfClose(): void {
    this.#stream?.end();
  }

  cancelWithStatus(code: status, details: string): void {
    this.#stream?.cancel();
    this.#end(code, details);
  }

  /** Only a success waits behind the unread messages. Any other end loses them. */
  #deliver(): void {
    const bytes = this.#isReading ? this.#unread.shift() : undefined;
    if (bytes) {
      this.#isReading = false;
      this.#listener?.onReceiveMessage(bytes);
    }
    if (this.#hasSucceeded && this.#unread.length === 0) this.#end(status.OK, '');
  }

  #end(code: number, details: string, encoded?: Buffer): void {
    const listener = this.#listener;
    if (listener === undefined) return;
    this.#listener = undefined;
    const metadata = new Metadata();
    if (encoded) metadata.set('grpc-status-details-bin', encoded);
    process.nextTick(() => listener.onReceiveStatus({ code, details, metadata }));
  }
}
