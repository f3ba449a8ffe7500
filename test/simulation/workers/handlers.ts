/** Handlers in the styles of users. Each call draws its own. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { type Job, type JobContext, outcome, type Timing } from '../../../workers/src/index.ts';
import { pause } from '../../../workers/src/time/timing.ts';
import type { Checker, Run } from './checker.ts';
import { pick } from './plan.ts';
import type { SimVariables } from './sim-broker.ts';

/** Work of a handler, ms. No sum of them is a time-out or a lease, so that the order of two events is never a tie. */
const WORK_MS = [0, 0, 34, 34, 310, 310, 910, 2_630];

export interface HandlerParts {
  readonly random: Random;
  readonly timing: Timing;
  readonly checker: Checker;
  /** From then on all handlers succeed at once. */
  isCalm(): boolean;
  /** Another program will complete this job. */
  completeLater(key: string): void;
}

function reasonOf({ reason }: AbortSignal): string {
  return (reason as { why?: string }).why ?? 'timeout';
}

export class Handlers {
  readonly #parts: HandlerParts;
  #lastPage = 0;

  constructor(parts: HandlerParts) {
    this.#parts = parts;
  }

  readonly one = (job: Job<SimVariables>, ctx: JobContext): object | Promise<object> => {
    const { random, checker, isCalm } = this.#parts;
    const style = pick(random, ['returns', 'throws', 'ignores'] as const);
    const run = checker.began(job.key, job.variables, style !== 'ignores');
    const workMs = isCalm() ? 0 : pick(random, WORK_MS);
    if (random.integer(2) === 0) job.variables.items.shift();
    return workMs === 0 && style === 'ignores' ? this.#end(run) : this.#work(run, ctx, workMs, style === 'throws');
  };

  /** Works on all jobs at once. */
  readonly many = async (jobs: readonly Job<SimVariables>[], ctx: Pick<JobContext, 'signal'>): Promise<Map<string, object>> => {
    const { random, checker, timing, isCalm } = this.#parts;
    const obeys = random.integer(2) === 0;
    const runs = jobs.map((job) => checker.began(job.key, job.variables, obeys));
    for (const job of jobs) job.variables.items.shift();
    await pause(timing, isCalm() ? 0 : pick(random, WORK_MS), obeys ? ctx.signal : undefined);
    const results = new Map<string, object>();
    for (const run of runs) {
      try {
        if (obeys && ctx.signal.aborted) checker.ended(run, 'stopped');
        results.set(run.key, run.end ? { run: run.id } : this.#end(run));
      } catch (error) {
        results.set(run.key, outcome.fail((error as Error).message, { cause: error }));
      }
    }
    return results;
  };

  async #work(run: Run, ctx: JobContext, workMs: number, throws: boolean): Promise<object> {
    const { random, checker, timing } = this.#parts;
    const signal = run.obeys ? ctx.signal : undefined;
    const saves = random.integer(2) === 0;
    for (let half = 0; half < 2; half++) {
      await pause(timing, workMs / 2, signal);
      if (signal?.aborted) run.told = reasonOf(signal);
      if (saves) this.#save(run, ctx);
      if (run.told === undefined) continue;
      checker.ended(run, 'stopped');
      if (throws) throw signal?.reason;
      return { run: run.id };
    }
    return this.#end(run, ctx.lease.deadline());
  }

  #save(run: Run, ctx: JobContext): void {
    const checkpoint = { page: ++this.#lastPage };
    this.#parts.checker.checkpoint(run, checkpoint.page);
    ctx.progress(checkpoint);
    checkpoint.page = -1;
  }

  #end(run: Run, leaseEndMs = Infinity): object {
    const { random, checker, timing, isCalm, completeLater } = this.#parts;
    const end = isCalm() ? 'done' : pick(random, ['done', 'done', 'done', 'done', 'failed', 'failed', 'failed', 'later'] as const);
    // A worker that stood still must know by its own clock that this failure comes too late.
    if (end === 'failed' && timing.now() >= leaseEndMs) run.told = 'ended';
    checker.ended(run, end);
    if (end === 'failed') throw new Error(`run ${run.id} failed`);
    if (end === 'done') return { run: run.id };
    completeLater(run.key);
    return outcome.later();
  }
}
