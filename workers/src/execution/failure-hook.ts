/**
 * Calls the worker's `onFailure` option for one job. The hook needs the job's variables until the broker has confirmed the failure, so it
 * is only created when that option is set.
 */
import { settle } from '../job/handler.ts';
import type { Job } from '../job/job.ts';
import { loggable } from '../job/job-codec.ts';
import type { Logger } from '../telemetry/log.ts';
import type { JobRun } from './job-run.ts';
import type { FailCommand } from './report.ts';

export type OnFailure = (job: Job, error: unknown, info: { readonly final: boolean }) => unknown;

export class FailureHook {
  readonly #onFailure: OnFailure;
  readonly #run: JobRun;
  #failure: { readonly error: unknown; readonly final: boolean } | undefined;

  constructor(onFailure: OnFailure, run: JobRun) {
    this.#onFailure = onFailure;
    this.#run = run;
  }

  /** Remembers the failure that is about to be sent. */
  note({ message, retries }: FailCommand, cause: unknown): void {
    this.#failure = { error: cause ?? new Error(message), final: retries <= 0 };
  }

  /** Call it after the broker has confirmed the failure, so that the hook can enqueue again with the failed run's id. Never rejects. */
  async call(log: Logger): Promise<void> {
    if (this.#failure === undefined) return;
    const job = this.#run.readAgain();
    try {
      // The job may have failed because a value cannot be decoded. The hook then gets the encoded variables.
      const variables = (await this.#run.codec?.decode(job.variables).catch(() => undefined)) ?? job.variables;
      await settle(this.#onFailure({ ...job, variables } as Job, this.#failure.error, { final: this.#failure.final }));
    } catch (error) {
      log.error('onFailure has thrown', {
        code: 'worker-on-failure',
        type: job.type,
        jobKey: job.key,
        error: loggable(error, this.#run.codec),
      });
    }
  }
}
