/**
 * Writes the checkpoints of one job: the variables that a handler saves with `ctx.progress` for its next attempt. One call is under way at
 * a time, so that an older checkpoint never overwrites a newer one. Each waits for the output (`ctx.emit`) that preceded it.
 */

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

/** The failure that replaces the handler's outcome if a checkpoint could not be serialized as JSON. */
export function refusedCheckpoint(error: unknown): Outcome {
  return outcome.fail(`A checkpoint was refused: ${messageOf(error)}`, { retries: 0, cause: error });
}

export class ProgressWriter {
  readonly #parts: ProgressParts;
  /** Unsent checkpoints, merged. Those saved inside a durable step are under `true`, because the broker reverts them when the step ends. */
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

  /** The checkpoint that is being written, for which later output must wait. */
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
    // The lease is lost, so another worker may have the job, and this write would overwrite its checkpoints.
    if (lease.lost && lease.lost.why !== 'closing') return;
    const { token } = lease;
    try {
      if (token !== undefined && gateway.saveCheckpoint) return await gateway.saveCheckpoint(raw.key, token, variables, limits, inStep);
    } catch (error) {
      const status = statusOf(error);
      if (status !== 'NOT_FOUND' && status !== 'UNIMPLEMENTED') throw error;
      if (status === 'NOT_FOUND') {
        lease.refused(token);
        // If the job was delivered again meanwhile, resend the checkpoint with the new lease token.
        if (lease.token !== token) this.#waiting.set(inStep, { ...saved, ...this.#waiting.get(inStep) });
        return;
      }
    }
    await gateway.progress?.(raw.elementInstanceKey, variables, limits);
  }
}
