/** One stream of commands to one broker: it makes batches, and matches the answers to the commands. */

import { status } from '../../../core/protocol/status.ts';
import type { ForwardedAnswer, ForwardRequest, ForwardResponse } from '../../../gen/proto/millrace/fleet/v1/forward.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import { TransientMap } from '../../platform/transient-map.ts';
import type { CallFailure, Channel, ChannelStream } from '../fleet/channel.ts';
import { BATCH_BYTES, forwardMethod } from '../fleet/forward-method.ts';
import { addToBatch, emptyBatch, type Outgoing, passAnswer } from '../fleet/forwarded-command.ts';
import type { Answered } from '../service/context/submit.ts';
import { refuse } from '../service/requests/refusal.ts';

/** Bytes of a command in a batch beside its request, its actor and its caller, at most. */
const ENVELOPE_BYTES = 128;
/** Largest message that a broker reads, bytes. */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;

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
    const { request, callerText, options } = outgoing;
    const bytes = request.length + ENVELOPE_BYTES + (options.actor?.length ?? 0) * 3 + (callerText?.length ?? 0);
    if (bytes > MESSAGE_BYTES_MAX) {
      const problem = `the request is too large for cluster ${this.#clusterId}: ${bytes} bytes with its envelope (limit ${MESSAGE_BYTES_MAX})`;
      return outgoing.answered(refuse(status.INVALID_ARGUMENT, problem, { name: 'MESSAGE_TOO_LARGE' }), undefined);
    }
    if (this.#batchBytes + bytes > BATCH_BYTES) this.#flush();
    if (this.#batch.commands.length === 0) atEndOfRound(() => this.#flush());
    this.#lastId = (this.#lastId + 1) >>> 0;
    addToBatch(this.#batch, this.#lastId, outgoing);
    this.#batchBytes += bytes;
    this.#open.set(this.#lastId, outgoing.answered);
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

  #receive(answer: ForwardedAnswer): void {
    const answered = this.#open.get(answer.id);
    this.#open.delete(answer.id);
    if (answered !== undefined) passAnswer(answer, answered);
  }
}
