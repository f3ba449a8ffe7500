/** The invariants about time: states that may occur, but must not last. */
import { type Invariant, type Ledger, nameOf, type SimJob, type SimWorker } from './ledger.ts';
import type { Plan } from './plan.ts';

/** How long a job may wait beside a free slot, ms. */
const START_MS_MAX = 5_000;
/** The same behind a circuit that bad jobs have opened: three times its default `openFor`, and the trials. */
const OPEN_CIRCUIT_MS_MAX = 100_000;
/** A job can be activated on one partition before the outcome that has freed its slot is written on another. */
const EXCESS_MS_MAX = 1_000;
/** Longest time in which no job ends, ms. A crashing job needs five leases. */
const STALL_MS_MAX = 900_000;

export class Watch {
  readonly #plan: Plan;
  readonly #ledger: Ledger;
  /** The states of the last look and of this one, with the times since which they last. */
  #before = new Map<string, number>();
  #now = new Map<string, number>();

  constructor(plan: Plan, ledger: Ledger) {
    this.#plan = plan;
    this.#ledger = ledger;
  }

  look(): void {
    [this.#before, this.#now] = [this.#now, new Map()];
    const { open, workers } = this.#ledger;
    if (open[0]) this.#limit('goes-on', STALL_MS_MAX, `${open.length} jobs are open, such as ${nameOf(open[0])}`);
    const waiting = open.filter(({ state, kind }) => state === 'waiting' && (kind === 'healthy' || kind === 'slow'));
    for (const worker of workers.values()) {
      const held = open.filter(({ state, holder }) => state === 'leased' && holder === worker);
      if (worker.state !== 'killed' && held.length > worker.plan.max)
        this.#limit('max', EXCESS_MS_MAX, `${worker.name} holds more than ${worker.plan.max} jobs`);
      if (worker.state !== 'working') continue;
      // Each partition spreads its own jobs, and may round up for the same worker.
      const share = Math.ceil(open.length / workers.size) + this.#plan.partitions;
      if (this.#plan.theme === 'burst' && held.length > share)
        this.#limit(
          'burst-share',
          EXCESS_MS_MAX,
          `${worker.name} holds ${held.length} of ${open.length} jobs among ${workers.size} workers`,
        );
      for (const type of worker.plan.types) {
        if (waiting.some((job) => job.type === type)) this.#lookAtBacklog(worker, type, held);
      }
    }
  }

  #lookAtBacklog({ name, plan, openCircuits }: SimWorker, type: string, held: readonly SimJob[]): void {
    if (held.length < plan.max) {
      const isOpen = openCircuits.has(type);
      this.#limit(
        'starts',
        isOpen ? OPEN_CIRCUIT_MS_MAX : START_MS_MAX,
        `healthy ${type} jobs wait while ${name} has a free slot${isOpen ? ' and an open circuit' : ''}`,
      );
    }
    const share = plan.max / plan.types.length;
    if (this.#plan.theme !== 'backlogs' || held.filter((job) => job.type === type).length >= share - 1) return;
    // No job is interrupted, so a type gets its slots as the jobs of the others end.
    const turnMs = Math.max(0, ...held.map(({ workMs }) => workMs));
    this.#limit('type-share', turnMs + START_MS_MAX, `${type} has a backlog, and less than its ${share} slots of ${name}`);
  }

  /** `state` is true now. Its text identifies it from look to look. */
  #limit(invariant: Invariant, spanMsMax: number, state: string): void {
    const nowMs = this.#ledger.nowMs();
    const sinceMs = this.#before.get(state) ?? nowMs;
    this.#now.set(state, sinceMs);
    if (nowMs - sinceMs > spanMsMax) this.#ledger.broken(invariant, `from ${Math.round(sinceMs)} to ${Math.round(nowMs)} ms, ${state}`);
  }
}
