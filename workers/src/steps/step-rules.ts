/** How the handler of one task is held to its journal. */
import type { Edition } from '@millrace/client';
import { sdkFields } from '../execution/job-reporter.ts';
import type { Job } from '../job/job.ts';
import type { Logger } from '../telemetry/log.ts';
import type { StepOptions } from './steps.ts';

type Policy = Pick<StepOptions, 'attempts' | 'backoff'>;

interface Given {
  readonly steps?: 'strict' | 'warn' | undefined;
  readonly trial?: StepRules['trial'];
  readonly edition?: Edition | undefined;
  /** The options of the task. */
  readonly task?: Policy;
}

export class StepRules {
  readonly #warned = new Set<string>();
  readonly #task: Policy;
  /** In a journal without an edition, what cannot be known to be right is refused, and not only logged. */
  readonly isStrict: boolean;
  /** `replay each step`: before each step that follows a new entry. `dry`: nothing new begins, and all open entries count as the past. */
  readonly trial: 'replay each step' | 'dry' | undefined;
  /** The default for the jobs that the handler calls or enqueues. */
  readonly onExhausted: 'fail' | undefined;
  readonly edition: Edition | undefined;
  /** That of the journals whose first entry this worker writes. */
  readonly journalEdition: Edition | undefined;

  constructor({ steps, trial, edition, task = {} }: Given) {
    this.#task = task;
    this.isStrict = steps === 'strict';
    this.trial = trial;
    this.edition = edition;
    this.journalEdition = steps === 'warn' ? undefined : edition;
    this.onExhausted = edition && 'fail';
  }

  /** How a step of the edition is tried if it names no `attempts`. `stored` is the backoff that the job has come with. */
  triesOfJob({ run, retries }: Job, stored: Policy['backoff']): Policy {
    const { attempts = Number.POSITIVE_INFINITY, backoff = stored ?? {} } = this.#task;
    return { attempts: Math.max(1, Math.min(attempts, run?.attempts ?? retries)), backoff };
  }

  warnOfCheckpoint(log: Logger): void {
    const message =
      'checkpoint between steps not saved: a replay must begin as the first run did. Remove it, or move it into a step. ' +
      'Under the edition, that step must run alone: use child jobs for parallel work';
    this.warnOnce(log, { code: 'worker-checkpoint-ignored' }, message);
  }

  warnOnce(log: Logger, fields: { readonly code: string }, message: string): void {
    if (this.#warned.has(fields.code)) return;
    this.#warned.add(fields.code);
    log.warn(message, sdkFields(fields));
  }
}
