/** One stream of commands to one broker: it makes batches, and matches the answers to the commands. */

import { CLAIMS } from '../../../core/protocol/claim.ts';
import { status } from '../../../core/protocol/status.ts';
import type { ForwardedAnswer, ForwardedCommand, ForwardRequest, ForwardResponse } from '../../../gen/proto/millrace/fleet/v1/forward.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import { TransientMap } from '../../platform/transient-map.ts';
import type { CallFailure, Channel, ChannelStream } from '../fleet/channel.ts';
import { BATCH_BYTES, forwardMethod } from '../fleet/forward-method.ts';
import { onBehalfOfText } from '../service/authorization/on-behalf-of.ts';
import { type Refusal, refuse } from '../service/refusal.ts';
import { receivedRefusal } from '../service/status-details.ts';
import type { Answered, ForwardOptions } from './clusters.ts';

/** Bytes of a command in a batch beside its request, its actor and its caller, at most. */
const ENVELOPE_BYTES = 128;
/** Largest message that a broker reads, bytes. */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;

/** An encoded command. */
export interface Outgoing {
  readonly name: string;
  readonly request: Buffer;
  readonly operationReference: bigint | undefined;
  readonly options: ForwardOptions;
  readonly answered: Answered<Buffer>;
}

export interface StreamObserver {
  /** The broker has sent something. */
  received(response: ForwardResponse): void;
  /** The open commands are refused after this. */
  ended(failure: CallFailure | undefined): void;
}

export class ForwardStream {
  readonly #clusterId: number;
  readonly #stream: ChannelStream<ForwardRequest>;
  #open = new TransientMap<number, Answered<Buffer>>();
  #batch = emptyBatch();
  #batchBytes = 0;
  #lastId = 0;

  constructor(clusterId: number, channel: Channel, observer: StreamObserver) {
    this.#clusterId = clusterId;
    this.#stream = channel.stream(forwardMethod, {
      message: (response) => {
        observer.received(response);
        for (const answer of response.answers) this.#receive(answer);
      },
      ended: (failure) => {
        const [unsent, open] = [new Set(this.#batch.commands.map(({ id }) => id)), this.#open.entries()];
        this.#batch = emptyBatch();
        this.#open = new TransientMap();
        observer.ended(failure);
        const cause = `cluster ${clusterId}: ${failure?.problem ?? 'the broker has ended the stream'}`;
        const unknown = refuse(status.UNAVAILABLE, `${cause}; the command may still take effect`);
        const unwritten = { ...refuse(status.UNAVAILABLE, cause), isUnwritten: true };
        for (const [id, answered] of open) answered(unsent.has(id) ? unwritten : unknown, undefined);
      },
    });
  }

  /** Commands without an answer. */
  get openCount(): number {
    return this.#open.size;
  }

  get waitingBytes(): number {
    return this.#stream.waitingBytes;
  }

  sendHeartbeat(): void {
    this.#stream.write(emptyBatch());
  }

  send(outgoing: Outgoing): void {
    const { name, request, operationReference, options } = outgoing;
    const { caller, actor = '', claim } = options;
    const callerText = caller && onBehalfOfText(caller);
    const bytes = request.length + ENVELOPE_BYTES + actor.length * 3 + (callerText?.length ?? 0);
    if (bytes > MESSAGE_BYTES_MAX) {
      const problem = `the request is too large for cluster ${this.#clusterId}: ${bytes} bytes with its envelope (limit ${MESSAGE_BYTES_MAX})`;
      return outgoing.answered(refuse(status.INVALID_ARGUMENT, problem, { name: 'MESSAGE_TOO_LARGE' }), undefined);
    }
    if (this.#batchBytes + bytes > BATCH_BYTES) this.#flush();
    const { commands, operations, callers } = this.#batch;
    if (commands.length === 0) atEndOfRound(() => this.#flush());
    this.#lastId = (this.#lastId + 1) >>> 0;
    const command: ForwardedCommand = {
      id: this.#lastId,
      operation: indexIn(operations, name),
      request,
      caller: callerText === undefined ? 0 : indexIn(callers, callerText) + 1,
      actor,
      era: claim?.era ?? 0,
      claim: claim === undefined ? 0 : CLAIMS.indexOf(claim.claim),
      operationReference,
    };
    commands.push(command);
    this.#batchBytes += bytes;
    this.#open.set(command.id, outgoing.answered);
  }

  /** Sends nothing more. The broker ends the stream with its last answer. */
  finish(): void {
    this.#flush();
    this.#stream.end();
  }

  #flush(): void {
    const batch = this.#batch;
    if (batch.commands.length === 0) return;
    this.#batch = emptyBatch();
    this.#batchBytes = 0;
    this.#stream.write(batch);
  }

  #receive({ id, code, problem, statusDetails, response, isUnwritten, partitionNumber, position }: ForwardedAnswer): void {
    const answered = this.#open.get(id);
    this.#open.delete(id);
    const result: Buffer | Refusal = code === status.OK ? response : { ...receivedRefusal(code, problem, statusDetails), isUnwritten };
    answered?.(result, partitionNumber === 0 ? undefined : { partitionNumber, position });
  }
}

function emptyBatch(): ForwardRequest {
  return { commands: [], operations: [], callers: [] };
}

function indexIn(texts: string[], text: string): number {
  const index = texts.indexOf(text);
  return index < 0 ? texts.push(text) - 1 : index;
}
