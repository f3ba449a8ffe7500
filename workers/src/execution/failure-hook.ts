/** Calls the worker's option `onFailure` for one job. Only a worker with that option keeps its jobs for so long. */
import { settle } from '../job/handler.ts';
import type { Job } from '../job/job.ts';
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

  /** The failure is about to be sent. */
  note({ message, retries }: FailCommand, cause: unknown): void {
    this.#failure = { error: cause ?? new Error(message), final: retries <= 0 };
  }

  /** Call it when the broker has the failure, so that the hook finds the id of a failed run free. It never rejects. */
  async call(log: Logger): Promise<void> {
    if (this.#failure === undefined) return;
    const job = this.#run.readAgain();
    try {
      // A value that does not open may be why the job has failed.
      const variables = (await this.#run.codec?.decode(job.variables).catch(() => undefined)) ?? job.variables;
      await settle(this.#onFailure({ ...job, variables } as Job, this.#failure.error, { final: this.#failure.final }));
    } catch (error) {
      log.error('onFailure has thrown', { code: 'worker-on-failure', type: job.type, jobKey: job.key, error });
    }
  }
}
