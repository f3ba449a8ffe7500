/**
 * Lets only a few activations (commands that give jobs to a worker) read paged-out jobs from the disk at a time. Their sizes are unknown
 * until then, so workers that return together would otherwise bring a whole backlog into memory before the memory budget has seen any of
 * it.
 */
import type { MemoryBudget } from '../budgets/memory-budget.ts';
import type { Answer } from '../partition.ts';

export class ActivationQueue {
  readonly #budget: Pick<MemoryBudget, 'activationsMax'>;
  /** The queue needs no limit: each activation stands for free capacity of a worker, which bounds their number. */
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(budget: Pick<MemoryBudget, 'activationsMax'>) {
    this.#budget = budget;
  }

  /** Calls `activate` when it has its turn. */
  async run(activate: () => Promise<Answer>): Promise<Answer> {
    if (this.#running < this.#budget.activationsMax) this.#running++;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await activate();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}
