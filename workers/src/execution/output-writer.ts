/**
 * Sends the output of one job (`ctx.emit`) to the broker, in order and in batches, one call at a time.
 *
 * Each output carries a `repetition`, a number that rises whenever the handler or a step runs again within one lease. The codec, if any,
 * encrypts or offloads the data. See docs/reference/worker-protocol.md, "Output".
 */

import type { Api, JobCodec } from '@millrace/client';
import { encodeVariables, parseJson } from '@millrace/client/internal';
import { classifyError } from '../connection/error-class.ts';
import { ALWAYS_INCIDENT, asGatewayError, type JobGateway, type RawJob } from '../connection/gateway.ts';
import { OUTPUT_BYTES_MAX, OUTPUT_NAME_LENGTH_MAX, OUTPUT_REPETITION_MAX, OUTPUTS_PER_CALL_MAX } from '../gen/bounds.ts';
import { codecFailure, messageOf, NonRetryable } from '../job/errors.ts';
import type { StepTry } from '../steps/inside-step.ts';
import { encodeMarks } from '../steps/write-parts.ts';
import type { Logger } from '../telemetry/log.ts';
import { backoffMs } from '../time/backoff.ts';
import { pause, type Timing } from '../time/timing.ts';
import { afterHandler, type CallbackClock } from './callback-clock.ts';
import type { Lease } from './lease.ts';

/** The size of one call, which leaves room below the broker's limit for what a codec adds. When this much is queued, `emit` waits. */
const BATCH = { outputsMax: OUTPUTS_PER_CALL_MAX, bytesMax: 256 * 1024 };
/** When this much is queued, `emit` rejects. It only happens if the handler does not await `emit`. */
const QUEUED = { outputsMax: 100_000, bytesMax: 16 * 1024 * 1024 };
/** Longest time of a call, in milliseconds. */
const CALL_MS_MAX = 10_000;

const NO_OUTPUT = 'Expected a Millrace broker for ctx.emit, but this one keeps no output. Take the call out of the handler';

export interface Output {
  readonly name: string;
  /** JSON text, so that the handler may change its object afterwards. */
  readonly text: string;
  readonly bytes: number;
}

type Queued = Output & Pick<Api.EmittedOutput, 'step' | 'repetition'>;

/**
 * A checkpoint (`ctx.progress`) that is being written. The broker ties a checkpoint to the output stored so far, so the checkpoint waits
 * for earlier output, and later output waits for the checkpoint.
 */
export interface PendingCheckpoint {
  /** How many outputs were added before it. */
  readonly outputs: number;
  readonly written: Promise<void>;
}

interface Parts {
  readonly checkpoint: () => PendingCheckpoint | undefined;
  readonly jobKey: RawJob['key'];
  readonly gateway: Pick<JobGateway, 'emitOutput' | 'sendCommand'>;
  readonly lease: Pick<Lease, 'token' | 'lost' | 'deadline' | 'refused' | 'expire'>;
  readonly timing: Timing;
  readonly log: Logger;
  readonly codec: JobCodec | undefined;
  readonly callbacks?: CallbackClock | undefined;
  /** Aborted when no call is repeated any more. */
  readonly stop: AbortSignal;
}

export function checkedOutput(name: string, data: object, codec: JobCodec | undefined): Output {
  if (typeof name !== 'string' || name === '' || Array.from(name).length > OUTPUT_NAME_LENGTH_MAX)
    throw new NonRetryable(`Expected a name of 1 to ${OUTPUT_NAME_LENGTH_MAX} characters before the data of ctx.emit`);
  const text = textOfOutput(name, data, codec);
  const bytes = Buffer.byteLength(text);
  if (bytes <= OUTPUT_BYTES_MAX) return { name, text, bytes };
  throw new NonRetryable(`Expected at most ${OUTPUT_BYTES_MAX} bytes in the output '${name}', but it has ${bytes}: emit it in parts`);
}

/** Serializes the data. A failure is not retried, because every attempt would fail in the same way. */
function textOfOutput(name: string, data: object, codec: JobCodec | undefined): string {
  try {
    return encodeVariables(codec ? (codec.pack(data) as object) : data) || '{}';
  } catch (error) {
    throw NonRetryable.is(error) ? error : new NonRetryable(`The output '${name}' cannot be stored: ${messageOf(error)}`, { cause: error });
  }
}

export class OutputWriter {
  readonly #parts: Parts;
  readonly #queue: Queued[] = [];
  #queuedBytes = 0;
  /** How many outputs were added, and how many of them are stored or dropped. */
  #added = 0;
  #offset = 0;
  /** Callers of `storedUpTo`, sorted by the offset that they wait for. */
  readonly #waiting: { readonly count: number; readonly resolve: () => void }[] = [];
  #isSending = false;
  #failure: Error | undefined;
  /** The call of the handler that emitted last. `#repetitions` has that call's repetition, and the highest one given out so far. */
  #run: object | undefined;
  #repetitions = { ofRun: -1, highest: -1 };
  readonly #ofStep = new Map<string, number>();
  readonly #ofTry = new WeakMap<StepTry, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
    if (parts.lease.token === undefined || parts.gateway.emitOutput === undefined) this.#failure = new NonRetryable(NO_OUTPUT);
  }

  /** Resolves when all that was added so far is stored or dropped. Undefined if it is already. */
  get stored(): Promise<void> | undefined {
    return this.storedUpTo(this.#added);
  }

  get added(): number {
    return this.#added;
  }

  /** Like {@link stored}, but only for the first `count` outputs. */
  storedUpTo(count: number): Promise<void> | undefined {
    if (this.#offset >= count) return undefined;
    const place = this.#waiting.findLastIndex((waiter) => waiter.count <= count) + 1;
    return new Promise((resolve) => this.#waiting.splice(place, 0, { count, resolve }));
  }

  /** Queues an output. `run` identifies the call of the handler that emits it, and `step` the current try of a durable step, if any. */
  async add(output: Output, run: object, step: StepTry | undefined): Promise<void> {
    this.#throwIfFailed();
    if (this.#queue.length >= QUEUED.outputsMax || this.#queuedBytes >= QUEUED.bytesMax)
      throw new NonRetryable(`Expected at most ${QUEUED.outputsMax} unsent outputs with ${QUEUED.bytesMax} bytes: await ctx.emit`);
    this.#queue.push({ ...output, step: step?.name, repetition: Math.min(OUTPUT_REPETITION_MAX, this.#repetitionOf(run, step)) });
    this.#queuedBytes += output.bytes;
    this.#added += 1;
    if (!this.#isSending) void this.#sendAll();
    const isFull = this.#queue.length >= BATCH.outputsMax || this.#queuedBytes >= BATCH.bytesMax;
    // The first output waits, so that a broker's refusal reaches the handler.
    if (!isFull && this.#offset > 0) return;
    await this.stored;
    this.#throwIfFailed();
  }

  #throwIfFailed(): void {
    if (this.#failure) throw this.#failure;
  }

  #repetitionOf(run: object, step: StepTry | undefined): number {
    const repetitions = this.#repetitions;
    if (run !== this.#run) [this.#run, repetitions.ofRun] = [run, ++repetitions.highest];
    if (step === undefined) return repetitions.ofRun;
    const known = this.#ofTry.get(step);
    if (known !== undefined) return known;
    const repetition = Math.max(repetitions.ofRun, (this.#ofStep.get(step.id) ?? -1) + 1);
    this.#ofTry.set(step, repetition);
    this.#ofStep.set(step.id, repetition);
    repetitions.highest = Math.max(repetitions.highest, repetition);
    return repetition;
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    while (this.#queue.length > 0) {
      const checkpoint = this.#parts.checkpoint();
      const room = checkpoint === undefined ? BATCH.outputsMax : checkpoint.outputs - this.#offset;
      if (room <= 0) {
        await checkpoint?.written;
        continue;
      }
      const batch = this.#takeBatch(Math.min(room, BATCH.outputsMax));
      if (!this.#failure) {
        await this.#send(batch);
        if (this.#offset > 0) await this.#stopIfFailed();
      }
      this.#offset += batch.length;
      while ((this.#waiting[0]?.count ?? Number.POSITIVE_INFINITY) <= this.#offset) this.#waiting.shift()?.resolve();
    }
    this.#isSending = false;
  }

  /** Raises an incident after a batch was lost. `emit` has already resolved for that output, so the job must not continue or complete. */
  async #stopIfFailed(): Promise<void> {
    if (!this.#failure) return;
    const { jobKey, gateway, lease, stop } = this.#parts;
    const [leaseToken, message] = [lease.token ?? '', `Output of the handler was not stored: ${this.#failure.message}`];
    const command = { kind: 'fail', retries: ALWAYS_INCIDENT, message, backoffMs: 0, variables: undefined, leaseToken } as const;
    // If this command fails, the job runs again when its lease has ended.
    await gateway.sendCommand(jobKey, command, { deadlineMs: CALL_MS_MAX, signal: stop }).catch(() => {});
    lease.refused(leaseToken);
  }

  #takeBatch(countMax: number): readonly Queued[] {
    let [count, bytes] = [0, 0];
    for (; count < Math.min(this.#queue.length, countMax) && bytes < BATCH.bytesMax; count++) bytes += this.#queue[count]?.bytes ?? 0;
    this.#queuedBytes -= bytes;
    return this.#queue.splice(0, count);
  }

  /** Repeats the call while the lease lasts. Never rejects. */
  async #send(batch: readonly Queued[]): Promise<void> {
    const { jobKey, gateway, lease, timing, stop } = this.#parts;
    const outputs = await this.#encoded(batch);
    for (let tries = 0; outputs !== undefined && !stop.aborted; tries += 1) {
      lease.expire(timing.now());
      if (lease.lost && lease.lost.why !== 'closing') return;
      const request = { jobKey, leaseToken: lease.token ?? '', offset: this.#offset, outputs };
      try {
        await gateway.emitOutput?.(request, {
          deadlineMs: Math.max(1, Math.min(CALL_MS_MAX, lease.deadline() - timing.now())),
          signal: stop,
        });
        return;
      } catch (error) {
        const { status, message } = asGatewayError(error);
        const errorClass = classifyError(status, message, (error as Error).cause);
        if (errorClass === 'refused') return this.#fail(new NonRetryable(status === 'UNIMPLEMENTED' ? NO_OUTPUT : message));
        if (errorClass === 'gone') lease.refused(request.leaseToken);
        if (lease.lost?.why === 'closing' && (errorClass === 'gone' || timing.now() >= lease.deadline())) return;
        await pause(
          timing,
          Math.min(
            backoffMs(tries, () => timing.random()),
            lease.deadline() - timing.now(),
          ),
          stop,
        );
      }
    }
  }

  /** Undefined if the codec has failed. */
  async #encoded(batch: readonly Queued[]): Promise<Api.EmittedOutput[] | undefined> {
    const { codec } = this.#parts;
    const outputs: Api.EmittedOutput[] = [];
    const timed = <T>(call: () => T) => afterHandler(this.#parts, 'the codec', call);
    try {
      for (const { name, text, step, repetition } of batch) {
        const data = parseJson(text) as object;
        if (!codec) outputs.push({ name, data, step, repetition });
        else {
          const marks = step
            ? await timed(() => encodeMarks({ started: [{ kind: 'step', name: step, occurrence: 0 }] }, codec))
            : undefined;
          outputs.push({
            name: codec.redact(name),
            data: await timed(() => codec.encode(codec.unpack(data) as object)),
            step: marks?.started[0]?.name,
            repetition,
          });
        }
      }
      return outputs;
    } catch (error) {
      this.#fail(codec ? codecFailure(codec, error) : new NonRetryable(messageOf(error)));
      return undefined;
    }
  }

  #fail(failure: Error): void {
    this.#failure = failure;
    this.#parts.log.warn('output not stored', { code: 'worker-output-refused', jobKey: this.#parts.jobKey, error: failure.message });
  }
}
