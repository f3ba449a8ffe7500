/**
 * Helpers for the conformance scenarios about durable steps. A job's variables carry a "plan", a list of actions that the handler under
 * test performs. The scenario watches the job's journal, in which the gateway records each step, sleep, wait and call. An entry is
 * "settled" once it has its result, and a job is "parked" while it waits for one without holding a worker.
 */
import { writeFileSync } from 'node:fs';
import type { RecordedJournal } from '@millrace/worker/testing';
import { type Harness, JOB_TYPE } from './harness.ts';
import type { Judgement } from './scenario.ts';

/** One action of a handler. docs/conformance.md says what each does. */
export interface Action {
  readonly op: 'step' | 'sleep' | 'wait' | 'call' | 'ctxAll' | 'ctxRace' | 'fail' | 'attempt' | 'log' | 'report';
  readonly name?: string;
  readonly key?: string;
  readonly ms?: number;
  readonly gate?: string;
  readonly fail?: boolean;
  readonly attempts?: number;
  readonly caught?: boolean;
  readonly branches?: readonly (readonly Action[])[];
}

/** The retries of a new job. */
export const RETRIES = 3;
/** How long each wait of a scenario may take, ms. */
export const WAIT_MS_MAX = 15_000;
/**
 * The header of an enqueued job. It says that the broker applies the backoff, so the worker asks for none, and the test gateway retries at
 * once.
 */
const ENQUEUED = { 'millrace:backoff': '1000-3600000' };

/** A file that keeps a step running until it exists. */
export interface Gate {
  readonly gate: string;
  open(): void;
}

export function gateOf(harness: Harness, name: string): Gate {
  const gate = harness.pathOf(name);
  return { gate, open: () => writeFileSync(gate, '') };
}

/** A job with a plan. */
export class PlannedJob {
  readonly key: bigint;
  readonly #harness: Harness;

  constructor(harness: Harness, plan: readonly Action[], headers: Readonly<Record<string, string>> = ENQUEUED) {
    this.#harness = harness;
    this.key = harness.gateway.jobs.add(JOB_TYPE, { do: 'plan', plan }, headers);
  }

  get journal(): RecordedJournal {
    const journal = this.#harness.gateway.journalOf?.(this.key);
    if (!journal) throw new Error('Expected a gateway that keeps journals, but this one does not');
    return journal;
  }

  /** The settled entries, such as 'step a#1'. A failed one ends with '!'. */
  get entries(): readonly string[] {
    return this.journal.settled.map(({ kind, name, occurrence, failure }) => `${kind} ${name}#${occurrence}${failure ? '!' : ''}`);
  }

  /** The requests that have failed the job. One that leaves all retries gives it back. */
  get failures(): readonly Readonly<Record<string, unknown>>[] {
    return this.#requests('FailJob').filter(({ retries }) => Number(retries) < RETRIES);
  }

  /** The retries that each failure has left. */
  get retriesLeft(): readonly number[] {
    return this.failures.map(({ retries }) => Number(retries));
  }

  /** The values of the actions; undefined until the job is completed. */
  get values(): unknown {
    const [completion] = this.#requests('CompleteJob');
    return completion && (JSON.parse(String(completion['variables'])) as { value?: unknown }).value;
  }

  get hasEnded(): boolean {
    return (
      this.#requests('CompleteJob').length > 0 || this.#requests('ThrowError').length > 0 || this.retriesLeft.some((left) => left <= 0)
    );
  }

  /** The idempotency key of a step, which is also its value. */
  idOf(name: string): string {
    return `${this.key}:${name}:1`;
  }

  /** Rejects when the job ends first, or the time is over. */
  async until(expected: string, condition: () => boolean): Promise<void> {
    await this.#harness.waitUntil(() => condition() || this.hasEnded, WAIT_MS_MAX);
    if (condition()) return;
    const end = JSON.stringify(this.values ?? this.failures.at(-1)?.['errorMessage']);
    throw new PlanError(`Expected ${expected}, but ${this.hasEnded ? `the job ended with ${end}` : `it was not so in ${WAIT_MS_MAX} ms`}`);
  }

  /** Waits until the job is parked with so many settled entries. */
  parked(settled: number): Promise<void> {
    const isParked = (): boolean => this.journal.isParked && this.entries.length === settled;
    return this.until(`the job to be parked with ${settled} settled entries`, isParked);
  }

  began(...steps: readonly string[]): Promise<void> {
    return this.until(`${steps.join(' and ')} to begin`, () => steps.every((name) => this.#harness.timesPrinted(name) > 0));
  }

  ended(): Promise<void> {
    return this.until('the job to end', () => this.hasEnded);
  }

  #requests(rpc: 'CompleteJob' | 'FailJob' | 'ThrowError'): readonly Readonly<Record<string, unknown>>[] {
    return this.#harness.calls(rpc).flatMap(({ request }) => (request['jobKey'] === String(this.key) ? [request] : []));
  }
}

/** The job did not get to where the scenario goes on. */
class PlanError extends Error {}

/** What was seen, and what was expected of it. They are compared as JSON. */
export type Expectation = readonly [subject: string, seen: unknown, expected: unknown];

/** Makes the `judge` of a scenario from the expectations that `play` returns. */
export function judgeBy(play: (harness: Harness) => Promise<readonly Expectation[]>): (harness: Harness) => Promise<Judgement> {
  return async (harness) => {
    await harness.firstJobRequest();
    try {
      const expectations = await play(harness);
      const faults = expectations
        .map(([subject, seen, expected]) => [subject, JSON.stringify(seen), JSON.stringify(expected)])
        .flatMap(([subject, seen, expected]) => (seen === expected ? [] : [`Expected ${expected} as ${subject}, but saw ${seen}`]));
      return { faults, figures: `${expectations.length - faults.length} of ${expectations.length} checks` };
    } catch (error) {
      if (!(error instanceof PlanError)) throw error;
      return { faults: [error.message], figures: 'did not get to its end' };
    }
  };
}
