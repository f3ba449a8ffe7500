/** The only way into this folder: serves one call of a handler whose journal has no edition. */
import type { AttemptScope } from '../../execution/attempt.ts';
import type { JobContext } from '../../job/context.ts';
import type { Job } from '../../job/job.ts';
import { type Outcome, outcomeOfError } from '../../job/outcome.ts';
import type { StepMachine } from '../machine.ts';
import { CheckpointWatch } from './checkpoint-watch.ts';
import { DurableSteps } from './durable-steps.ts';
import { Replay } from './replay.ts';
import { ReplayedPast } from './replayed-past.ts';

export class LegacyRules {
  readonly #job: Job;
  readonly #scope: AttemptScope;
  readonly #watch: CheckpointWatch | undefined;
  #replay: Replay | undefined;

  /** For a replay, it must be made before the handler reads a variable. */
  constructor(job: Job, scope: AttemptScope, isReplay = true) {
    this.#job = job;
    this.#scope = scope;
    this.#watch = isReplay ? new CheckpointWatch(job) : undefined;
  }

  machine(ctx: JobContext, onEnd: (end: Outcome) => void): StepMachine {
    this.#replay = new Replay(this.#scope.openJournal(), this.#scope, ctx, onEnd);
    return new DurableSteps(this.#replay, this.#job.id ?? this.#job.key, this.#scope, () => ctx.log, this.#watch);
  }

  /** The outcome of a handler that has thrown before its first step. */
  outcomeBeforeSteps(error: unknown): Outcome {
    return this.#past().guarded(outcomeOfError(error));
  }

  leftOver(): string | undefined {
    return this.#past().leftOver();
  }

  #past(): ReplayedPast {
    return this.#replay?.past ?? new ReplayedPast(this.#scope.openJournal(), true);
  }
}
