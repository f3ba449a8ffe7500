/**
 * Sends the commands for one gateway. Each is normally a unary call, but bursts are multiplexed on one bidirectional stream, because a call
 * costs several times as much CPU as a stream message. A stream is "proven" once the gateway has answered on it.
 */
import type { Client } from '@grpc/grpc-js';
import { GatewayService } from '@millrace/proto/gateway';
import { StreamedMethod } from '@millrace/proto/v1/command_stream';
import { CommandsService } from '@millrace/proto/v1/commands';
import { POSITION_FIELD } from '../values/position-token.ts';
import { CommandStream, REQUEST_BYTES_MAX, TICK_MS } from './command-stream.ts';
import { startUnaryCall, type UnaryCall, type UnaryDone } from './unary-call.ts';

/** A stream is opened after this many commands with the same metadata, each within `TICK_MS` of the previous one. */
const STREAK_MIN = 16;
/** The lower threshold after a proven stream. Commands then queue on the new stream at once, or a whole burst would go as unary calls. */
const PROVEN_STREAK_MIN = 3;
/** A stream notices a deadline up to a tick late, so it carries no command with less time than this, ms. */
const DEADLINE_MS_MIN = 1_000;
/** No stream is opened for so long after one that the gateway has not answered, ms. */
const RETRY_MS = 60_000;

const METHODS: ReadonlyMap<string, StreamedMethod> = new Map<string, StreamedMethod>([
  [GatewayService.createProcessInstance.path, StreamedMethod.STREAMED_METHOD_CREATE_PROCESS_INSTANCE],
  [GatewayService.publishMessage.path, StreamedMethod.STREAMED_METHOD_PUBLISH_MESSAGE],
  [GatewayService.completeJob.path, StreamedMethod.STREAMED_METHOD_COMPLETE_JOB],
  [CommandsService.createProcessInstance.path, StreamedMethod.STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCE],
  [CommandsService.createProcessInstances.path, StreamedMethod.STREAMED_METHOD_V1_CREATE_PROCESS_INSTANCES],
  [CommandsService.publishMessage.path, StreamedMethod.STREAMED_METHOD_V1_PUBLISH_MESSAGE],
  // These paths are literals, so that the code of their services is loaded only by programs that use them.
  ['/millrace.v1.Jobs/EnqueueJob', StreamedMethod.STREAMED_METHOD_V1_ENQUEUE_JOB],
  ['/millrace.v1.Jobs/EnqueueJobs', StreamedMethod.STREAMED_METHOD_V1_ENQUEUE_JOBS],
  ['/millrace.v1.Journal/WriteJournal', StreamedMethod.STREAMED_METHOD_WRITE_JOURNAL],
  ['/millrace.v1.Progress/ReportProgress', StreamedMethod.STREAMED_METHOD_REPORT_PROGRESS],
  ['/millrace.v1.Runs/GetRun', StreamedMethod.STREAMED_METHOD_GET_RUN],
]);

export class CommandSender {
  /** All open streams, including those that only wait for their last responses. */
  readonly #streams = new Set<CommandStream>();
  #current: { readonly stream: CommandStream; readonly identity: string; readonly followsProven: boolean } | undefined;
  /** Set once a response shows that the gateway is Millrace. Other gateways are never asked for a stream. */
  #isMillrace = false;
  #streak = 0;
  #lastIdentity = '';
  #lastMs = 0;
  #retryAtMs = 0;

  /** Starts a command, calls `done` once, and returns a function that cancels it. `identity` is equal for calls with equal metadata. */
  start(client: Client, call: UnaryCall, identity: string, done: UnaryDone): () => void {
    const method = METHODS.get(call.path);
    const nowMs = Date.now();
    if (method === undefined || call.message.length > REQUEST_BYTES_MAX || call.deadlineMs - nowMs < DEADLINE_MS_MIN)
      return startUnaryCall(client, call, done);
    this.#streak = identity === this.#lastIdentity && nowMs - this.#lastMs <= TICK_MS ? this.#streak + 1 : 1;
    this.#lastIdentity = identity;
    this.#lastMs = nowMs;
    if (this.#wantsStream(nowMs)) this.#open(client, call, identity);
    const current = this.#current;
    if (current?.identity === identity && current.stream.takes(method) && (current.followsProven || current.stream.isProven))
      return current.stream.send(method, call, done);
    return startUnaryCall(client, call, (failure, answer, trailer) => {
      this.#isMillrace ||= failure === undefined && (call.path.startsWith('/millrace.') || trailer.get(POSITION_FIELD).length > 0);
      done(failure, answer, trailer);
    });
  }

  /** Must be called before the channel is closed. Open commands go on to their end. */
  close(): void {
    for (const stream of this.#streams) stream.close();
  }

  #wantsStream(nowMs: number): boolean {
    const last = this.#current?.stream;
    if (!this.#isMillrace || nowMs < this.#retryAtMs || last?.isSpent === false) return false;
    return this.#streak >= (last?.isProven === true ? PROVEN_STREAK_MIN : STREAK_MIN);
  }

  #open(client: Client, { metadata }: UnaryCall, identity: string): void {
    const stream: CommandStream = new CommandStream(client, metadata, (hasWorked) => {
      this.#streams.delete(stream);
      if (!hasWorked) this.#retryAtMs = Date.now() + RETRY_MS;
    });
    this.#streams.add(stream);
    this.#current = { stream, identity, followsProven: this.#current?.stream.isProven === true };
  }
}
