/**
 * The settings for durable steps (`ctx.step`) that all jobs of one task share. A task is a job type with its handler and options. The
 * results of steps are recorded, and a "replay" runs the handler again from the top with those results.
 */
import { sdkFields } from '../execution/job-reporter.ts';
import type { Job } from '../job/job.ts';
import type { Logger } from '../telemetry/log.ts';
import type { StepOptions } from './steps.ts';

type Policy = Pick<StepOptions, 'attempts' | 'backoff'>;

interface Given {
  readonly trial?: StepRules['trial'];
  /** The options of the task. */
  readonly task?: Policy;
}

export class StepRules {
  #hasWarned = false;
  readonly #task: Policy;
  /**
   * Only for tests. `replay each step` replays the handler between any two steps. `dry` only replays the recorded results, and starts
   * nothing new.
   */
  readonly trial: 'replay each step' | 'dry' | undefined;

  constructor({ trial, task = {} }: Given) {
    this.#task = task;
    this.trial = trial;
  }

  /** How a step is tried if it names no `attempts`. `stored` is the backoff that the job has come with. */
  triesOfJob({ run, retries }: Job, stored: Policy['backoff']): Policy {
    const { attempts = Number.POSITIVE_INFINITY, backoff = stored ?? {} } = this.#task;
    return { attempts: Math.max(1, Math.min(attempts, run?.attempts ?? retries)), backoff };
  }

  warnOfCheckpoint(log: Logger): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const message =
      'checkpoint between steps not saved: a replay must begin as the first run did. Remove it, or move it into a step. ' +
      'That step must run alone: use child jobs for parallel work';
    log.warn(message, sdkFields({ code: 'worker-checkpoint-ignored' }));
  }
}
