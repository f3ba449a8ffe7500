/** Writes the checkpoints of one job, one call at a time, so that an older one never overwrites a newer one. */

import type { JobCodec } from '@millrace/client';
import { type JobGateway, type RawJob, statusOf } from '../connection/gateway.ts';
import { messageOf } from '../job/errors.ts';
import { type Outcome, outcome } from '../job/outcome.ts';
import type { Logger } from '../telemetry/log.ts';
import { afterHandler, type CallbackClock } from './callback-clock.ts';
import type { Lease } from './lease.ts';
import type { OutputWriter, PendingCheckpoint } from './output-writer.ts';

/** Longest time to write a checkpoint, in milliseconds. */
const PROGRESS_MS_MAX = 10_000;

export interface ProgressParts {
  readonly raw: RawJob;
  readonly gateway: JobGateway;
  readonly lease: Lease;
  readonly log: Logger;
  readonly codec?: JobCodec | undefined;
  readonly callbacks?: CallbackClock | undefined;
  /** Cancels the call that is under way. */
  readonly stop: AbortSignal;
  /** Undefined until the job emits. */
  readonly output: () => Pick<OutputWriter, 'added' | 'storedUpTo'> | undefined;
}

/** What takes the place of the handler's outcome if JSON could not hold a checkpoint. */
export function refusedCheckpoint(error: unknown): Outcome {
  return outcome.fail(`A checkpoint was refused: ${messageOf(error)}`, { retries: 0, cause: error });
}

export class ProgressWriter {
  readonly #parts: ProgressParts;
  /** Checkpoints that wait for the call under way, merged. Those of a step are kept apart, under `true`. */
  readonly #waiting = new Map<boolean, object>();
  /** How many outputs precede the latest checkpoint. */
  #outputs = 0;
  #pending: PendingCheckpoint | undefined;
  #writing: Promise<void> | undefined;

  constructor(parts: ProgressParts) {
    this.#parts = parts;
  }

  /** Resolves when all checkpoints are written or have failed. Never rejects. */
  get written(): Promise<void> | undefined {
    return this.#writing;
  }

  /** The checkpoint whose turn it is. */
  get pending(): PendingCheckpoint | undefined {
    return this.#pending;
  }

  write(variables: object, inStep: boolean): void {
    this.#outputs = this.#parts.output()?.added ?? 0;
    this.#waiting.set(inStep, { ...this.#waiting.get(inStep), ...variables });
    this.#writing ??= this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    const { raw, log } = this.#parts;
    for (const [inStep, variables] of this.#waiting) {
      this.#waiting.delete(inStep);
      const [outputs, { promise: written, resolve }] = [this.#outputs, Promise.withResolvers<void>()];
      this.#pending = { outputs, written };
      const earlierOutput = this.#parts.output()?.storedUpTo(outputs);
      if (earlierOutput) await earlierOutput;
      await this.#send(variables, inStep).catch((error: unknown) => {
        log.warn('progress not written', { code: 'worker-progress-failed', jobKey: raw.key, error: messageOf(error) });
      });
      resolve();
    }
    this.#pending = this.#writing = undefined;
  }

  async #send(saved: object, inStep: boolean): Promise<void> {
    const { raw, gateway, lease, stop, codec } = this.#parts;
    const variables = codec ? await afterHandler(this.#parts, 'the codec', () => codec.encode(codec.unpack(saved) as object)) : saved;
    const limits = { deadlineMs: PROGRESS_MS_MAX, signal: stop };
    // Another worker may have the job, and checkpoints of its own.
    if (lease.lost && lease.lost.why !== 'closing') return;
    const { token } = lease;
    try {
      if (token !== undefined && gateway.saveCheckpoint) return await gateway.saveCheckpoint(raw.key, token, variables, limits, inStep);
    } catch (error) {
      const status = statusOf(error);
      if (status !== 'NOT_FOUND' && status !== 'UNIMPLEMENTED') throw error;
      if (status === 'NOT_FOUND') {
        lease.refused(token);
        // A job that has come again meanwhile gets the checkpoint with its new token.
        if (lease.token !== token) this.#waiting.set(inStep, { ...saved, ...this.#waiting.get(inStep) });
        return;
      }
    }
    await gateway.progress?.(raw.elementInstanceKey, variables, limits);
  }
}
