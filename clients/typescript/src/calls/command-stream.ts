/**
 * A bidirectional stream that carries many unary commands to a gateway, which is cheaper than one gRPC call each. It matches responses to
 * commands by id, and closes itself when it is idle or old. For speed, it uses the grpc-js channel directly.
 */
import { clearInterval, setInterval } from 'node:timers';
import { type Client, type Metadata, status } from '@grpc/grpc-js';
import { encodeMessage } from '@millrace/proto/fast-writer';
import {
  CommandStreamService,
  StreamCommandsRequest,
  StreamCommandsResponse,
  type StreamedAnswer,
  type StreamedCommand,
  type StreamedMethod,
} from '@millrace/proto/v1/command_stream';
import { STATUS_DETAILS } from '../errors/status-details.ts';
import { failureOf, NO_BYTES, NO_TRAILER, startUnaryCall, type UnaryCall, type UnaryDone } from './unary-call.ts';

/** The interval of the checks for deadlines and idleness, ms. It is short because an idle stream would keep the process alive. */
export const TICK_MS = 50;
/** A stream takes commands for so many ticks. Then a load balancer can choose another gateway. */
const AGE_TICKS_MAX = 20;
/** Ticks for which the gateway may leave a stream open that has no commands any more. */
const END_TICKS_MAX = 20;
/** Most commands without an answer, which is also the limit of one message. */
const OPEN_MAX = 1_000;
/** Largest request of a command, bytes. */
export const REQUEST_BYTES_MAX = 256 * 1024;
/** A stream that has carried so many bytes takes no more commands. By default, nginx ends a call whose requests exceed 1 MiB. */
const STREAM_BYTES = 1_000_000 - REQUEST_BYTES_MAX;
/** Bytes of a command beside its request, at most. */
const ENVELOPE_BYTES = 24;

interface OpenCommand extends StreamedCommand {
  readonly call: UnaryCall;
  readonly done: UnaryDone;
  /** Set if the command was resent as a unary call, and cancels that call. */
  cancel: (() => void) | undefined;
}

export class CommandStream {
  /** `ending`: it takes no more commands, and sends those that it has. `half-closed`: it only waits for answers. */
  #state: 'open' | 'ending' | 'half-closed' | 'ended' = 'open';
  readonly #client: Client;
  readonly #wire: ReturnType<ReturnType<Client['getChannel']>['createCall']>;
  readonly #onEnd: (hasWorked: boolean) => void;
  readonly #timer = setInterval(() => this.#tick(), TICK_MS).unref();
  readonly #open = new Map<number, OpenCommand>();
  /** Methods that the gateway has asked to be resent as unary calls, as it does when a response is large. */
  readonly #refused = new Set<StreamedMethod>();
  #unsent: OpenCommand[] = [];
  #bytes = 0;
  #lastId = 0;
  #lastIdOfTick = -1;
  #ageTicks = 0;
  #endTicks = 0;
  #hasWorked = false;
  #isGatewayClosing = false;
  /** Whether a message is scheduled or on its way. The channel takes one at a time. */
  #isSending = false;

  /** `onEnd` is told whether the gateway has ever answered. */
  constructor(client: Client, metadata: Metadata, onEnd: (hasWorked: boolean) => void) {
    this.#client = client;
    this.#onEnd = onEnd;
    this.#wire = client.getChannel().createCall(CommandStreamService.streamCommands.path, Infinity, undefined, null, undefined);
    this.#wire.start(metadata, {
      onReceiveMetadata() {},
      onReceiveMessage: (bytes: Buffer) => this.#receive(bytes),
      onReceiveStatus: ({ details }) => this.#end(details),
    });
    this.#wire.startRead();
  }

  /** Whether the gateway has answered, and has not said that it stops. */
  get isProven(): boolean {
    return this.#hasWorked && !this.#isGatewayClosing;
  }

  takes(method: StreamedMethod): boolean {
    return !this.isSpent && this.#open.size < OPEN_MAX && !this.#refused.has(method);
  }

  /** Whether it will never take commands again. */
  get isSpent(): boolean {
    return this.#state !== 'open';
  }

  /** Sends a command, calls `done` once, and returns a function that cancels it. A deadline is noticed at the next tick. */
  send(method: StreamedMethod, call: UnaryCall, done: UnaryDone): () => void {
    const command: OpenCommand = { id: ++this.#lastId, method, request: call.message, call, done, cancel: undefined };
    this.#open.set(command.id, command);
    this.#unsent.push(command);
    if (!this.#isSending) process.nextTick(this.#flush);
    this.#isSending = true;
    this.#bytes += call.message.length + ENVELOPE_BYTES;
    if (this.#bytes >= STREAM_BYTES) this.finish();
    return () => {
      if (command.cancel !== undefined) command.cancel();
      else this.#giveUp(command, status.CANCELLED, 'cancelled by the client');
    };
  }

  /** Takes no more commands, and ends after the last answer. */
  finish(): void {
    if (this.isSpent) return;
    this.#state = 'ending';
    if (!this.#isSending) this.#flush();
  }

  /** Ends at once, unless commands wait for their answers. */
  close(): void {
    if (this.#open.size === 0) this.#cancel('cancelled by the client');
    this.finish();
  }

  readonly #flush = (): void => {
    if (this.#state === 'ended') return;
    this.#isSending = false;
    // Hold commands back until the gateway has accepted the stream. If it refuses, they can still be sent as unary calls.
    if (!this.#hasWorked && this.#unsent.length > 0) return;
    const commands = this.#unsent.splice(0);
    this.#isSending = commands.length > 0;
    if (this.#isSending) this.#wire.sendMessageWithContext({ callback: this.#flush }, encodeMessage(StreamCommandsRequest, { commands }));
    else if (this.#state === 'ending') {
      this.#state = 'half-closed';
      this.#wire.halfClose();
    }
  };

  #receive(bytes: Buffer): void {
    let response: StreamCommandsResponse;
    try {
      response = StreamCommandsResponse.decode(bytes);
    } catch (error) {
      return this.#cancel(`its message cannot be read: ${String(error)}`);
    }
    this.#hasWorked = true;
    this.#isGatewayClosing ||= response.closing;
    if (response.closing) this.finish();
    if (!this.#isSending && this.#unsent.length > 0) this.#flush();
    for (const answer of response.answers) this.#settle(answer);
    this.#wire.startRead();
  }

  #settle({ id, code, message, statusDetails, response, trailerName, trailerValue }: StreamedAnswer): void {
    const command = this.#open.get(id);
    if (command !== undefined && code === status.UNIMPLEMENTED) {
      this.#refused.add(command.method);
      if (this.#sendAlone(command)) return;
    }
    this.#open.delete(id);
    const trailer = {
      get: (name: string) => (name === trailerName ? [trailerValue] : name === STATUS_DETAILS && statusDetails ? [statusDetails] : []),
    };
    command?.done(code === status.OK ? undefined : failureOf(code, message, trailer), response, trailer);
  }

  /** Resends a command as a unary call. Returns false if the channel is closed. */
  #sendAlone(command: OpenCommand): boolean {
    try {
      command.cancel = startUnaryCall(this.#client, command.call, command.done);
    } catch {
      return false;
    }
    this.#open.delete(command.id);
    return true;
  }

  #giveUp(command: OpenCommand, code: number, details: string): void {
    if (!this.#open.delete(command.id)) return;
    this.#unsent = this.#unsent.filter((other) => other !== command);
    process.nextTick(command.done, failureOf(code, details), NO_BYTES, NO_TRAILER);
  }

  #tick(): void {
    const nowMs = Date.now();
    for (const command of this.#open.values())
      if (command.call.deadlineMs <= nowMs) this.#giveUp(command, status.DEADLINE_EXCEEDED, 'Deadline exceeded');
    const isIdle = this.#lastId === this.#lastIdOfTick && this.#open.size === 0;
    if (this.#hasWorked) this.#lastIdOfTick = this.#lastId;
    if (isIdle || ++this.#ageTicks >= AGE_TICKS_MAX) this.finish();
    if (this.isSpent && this.#open.size === 0 && ++this.#endTicks > END_TICKS_MAX) this.#cancel('the gateway has not ended it');
  }

  #cancel(reason: string): void {
    this.#wire.cancelWithStatus(status.CANCELLED, reason);
  }

  /**
   * Resends the unsent commands, and fails the others with UNAVAILABLE. The stream's own status is not passed on, because it says nothing
   * about a command: RESOURCE_EXHAUSTED would wrongly tell the caller that nothing was written.
   */
  #end(details: string): void {
    this.#state = 'ended';
    clearInterval(this.#timer);
    this.#onEnd(this.#hasWorked);
    for (const command of this.#unsent.splice(0)) this.#sendAlone(command);
    const reason = `Expected an answer, but the stream of commands ended: ${details}`;
    for (const command of this.#open.values()) this.#giveUp(command, status.UNAVAILABLE, reason);
  }
}
