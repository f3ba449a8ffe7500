/**
 * The one run loop of all simulators of whole brokers. A simulator is a set of parts and a script: workloads and faults act in
 * each step, checkers watch each step and check the end, and the script is the operator.
 */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import type { SimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import { failureOf } from '../broken-promise.ts';
import type { Outcome } from '../simulation.ts';

/** What a process logs when its own code has failed. */
const CRASH = /FAULT|stopped after a fault/;

/** The simulated processes, as far as the loop must know them. */
export interface Machines {
  readonly scheduler: SimScheduler;
  /** What has happened, each line with its time. */
  readonly story: string[];
}

/** A workload, a source of faults or a checker. Each throws a plain `Error` at a broken promise. */
export interface Part {
  /** Before each step of work, with its length in milliseconds. */
  act?(stepMs: number): void;
  /** After each step, also while nobody works. */
  watch?(): void;
  /** After the script: all faults end. */
  heal?(): void;
  /** After that, in the order of the parts. A digest of what it has seen becomes a part of the hash. */
  check?(): Promise<string | undefined>;
}

/** Virtual times, in milliseconds. */
export interface Pace {
  /** Draws the length of a step of work. */
  workMs(): number;
  /** Time between two looks while nobody works. */
  readonly pollMs: number;
  /** Longest wait for anything. */
  readonly waitMsMax: number;
}

/** The failure if a wait does not end. */
export type Problem = string | (() => string);

/** A call or an event of one moment may break a promise within a span of time, because the docs say so. */
export interface Exemption {
  readonly name: string;
  /** From `docs/guide/failures.md`. */
  readonly sentence: string;
}

/** Virtual milliseconds. Both ends belong to it. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

export class World<Cluster extends Machines = Machines> {
  readonly cluster: Cluster;
  readonly random: Random;
  readonly #pace: Pace;
  readonly #parts: Part[] = [];
  readonly #marks: Record<string, number> = {};
  #failure: Error | undefined;

  constructor(cluster: Cluster, random: Random, pace: Pace) {
    this.cluster = cluster;
    this.random = random;
    this.#pace = pace;
  }

  get nowMs(): number {
    return this.cluster.scheduler.elapsedMs();
  }

  add<Added extends Part>(part: Added): Added {
    this.#parts.push(part);
    return part;
  }

  /** Counts an event for the sums of a run, and for the tests that are kept for it. */
  mark(name: string, count = 1): void {
    this.#marks[name] = (this.#marks[name] ?? 0) + count;
  }

  /** Whether one of the spans covers the time of a call. Each use is counted and told. */
  exempts({ name }: Exemption, call: string, atMs: number, spans: readonly Span[]): boolean {
    const span = spans.find(({ fromMs, untilMs }) => fromMs <= atMs && atMs <= untilMs);
    if (span === undefined) return false;
    this.mark(`exempt.${name}`);
    this.cluster.story.push(`${Math.round(this.nowMs)} EXEMPT ${name}: ${call} at ${atMs}, within ${span.fromMs} to ${span.untilMs}`);
    return true;
  }

  /** For a check inside the product's own calls, where an exception would be the product's. The next step throws it. */
  fail(failure: Error): void {
    this.#failure ??= failure;
  }

  anyOf<T>(values: readonly T[]): T | undefined {
    return values[this.random.integer(values.length)];
  }

  /** Runs a script, heals, and checks. `knobs`: what the seed has drawn, for the first line of the story. */
  async run(knobs: object, script: () => Promise<void>): Promise<Outcome> {
    const { story } = this.cluster;
    const digests: (string | undefined)[] = [];
    let failure = '';
    try {
      await script();
      for (const part of this.#parts) part.heal?.();
      for (const part of this.#parts) digests.push(await part.check?.());
      if (this.#failure !== undefined) throw this.#failure;
    } catch (error) {
      failure = failureOf(error);
    }
    failure = [failure, story.find((line) => CRASH.test(line))].filter(Boolean).join('\n');
    const hash = [story.length, ...digests].join(' ');
    return { failure, virtualMs: this.nowMs, hash, story: [JSON.stringify(knobs), ...story], marks: { ...this.#marks } };
  }

  /** Workloads and faults act for so long; by default for one step. */
  async work(forMs = 0): Promise<void> {
    const endMs = this.nowMs + forMs;
    do {
      const stepMs = this.#pace.workMs();
      for (const part of this.#parts) part.act?.(stepMs);
      await this.#step(stepMs);
    } while (this.nowMs < endMs);
  }

  /** Time passes, and only the checkers watch; by default until the next look. */
  async pass(forMs = this.#pace.pollMs): Promise<void> {
    for (let leftMs = forMs; leftMs > 0; leftMs -= this.#pace.pollMs) await this.#step(Math.min(leftMs, this.#pace.pollMs));
  }

  /** Lets time pass until something is true. */
  async until(isTrue: () => boolean | Promise<boolean>, problem: Problem, step = () => this.pass()): Promise<void> {
    const endMs = this.nowMs + this.#pace.waitMsMax;
    const ask = (): boolean | Promise<boolean> => {
      const answer = isTrue();
      return typeof answer === 'boolean' ? answer : this.settled(answer, problem);
    };
    while (!(await ask())) {
      if (this.nowMs > endMs) throw new Error(typeof problem === 'string' ? problem : problem());
      await step();
    }
  }

  /** The same while workloads and faults act. */
  workUntil(isTrue: () => boolean | Promise<boolean>, problem: Problem): Promise<void> {
    return this.until(isTrue, problem, () => this.work());
  }

  /** Lets time pass until a promise has settled. The steps begin short, so that a quick answer costs no time. */
  async settled<T>(promise: Promise<T>, problem: Problem, step?: () => Promise<void>): Promise<T> {
    let isDone = false;
    const done = promise.finally(() => {
      isDone = true;
    });
    done.catch(() => undefined);
    const startMs = this.nowMs;
    await this.until(
      () => isDone,
      problem,
      step ?? (() => this.#step(Math.min(this.#pace.pollMs, 1 + Math.floor((this.nowMs - startMs) / 4)))),
    );
    return done;
  }

  async #step(stepMs: number): Promise<void> {
    await this.cluster.scheduler.runFor(stepMs);
    if (this.#failure !== undefined) throw this.#failure;
    for (const part of this.#parts) part.watch?.();
  }
}
