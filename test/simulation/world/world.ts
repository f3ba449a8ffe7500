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

/** Pause between two attempts, in virtual milliseconds. It doubles. */
const RETRY_MS_MIN = 50;
export const RETRY_MS_MAX = 1_000;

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

/** Does or looks at something, and tells what is still wrong. */
export type Attempt = () => Promise<string | undefined> | string | undefined;

/** A call or an event may break a promise within a span of time, because the docs say so. */
export interface Exemption {
  readonly name: string;
  /** From `docs/reference/failure-modes.md`. */
  readonly sentence: string;
}

/** Virtual milliseconds. Both ends belong to it. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

export function instant(atMs: number): Span {
  return { fromMs: atMs, untilMs: atMs };
}

export class World<Cluster extends Machines = Machines> {
  readonly cluster: Cluster;
  readonly random: Random;
  readonly #pace: Pace;
  readonly #parts: Part[] = [];
  readonly #marks: Record<string, number> = {};
  readonly #excused = new Map<Exemption, Set<string>>();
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

  /** Whether one of the spans meets the moment of a call, or one of the times in which it was exposed. Each call is counted and told once. */
  exempts(exemption: Exemption, call: string, when: number | readonly Span[], spans: readonly Span[]): boolean {
    const [what, exposed] = typeof when === 'number' ? [`${call} at ${when}`, [instant(when)]] : [call, when];
    const span = spans.find(({ fromMs, untilMs }) => exposed.some((one) => fromMs <= one.untilMs && one.fromMs <= untilMs));
    if (span === undefined) return false;
    const excused = this.#excused.get(exemption) ?? new Set();
    if (excused.has(what)) return true;
    this.#excused.set(exemption, excused.add(what));
    this.mark(`exempt.${exemption.name}`);
    this.cluster.story.push(`${Math.round(this.nowMs)} EXEMPT ${exemption.name}: ${what}, within ${span.fromMs} to ${span.untilMs}`);
    return true;
  }

  /** Counts the calls of an exemption from zero. The sums show it even if it excuses none. */
  recount(exemption: Exemption): void {
    this.#excused.delete(exemption);
    this.#marks[`exempt.${exemption.name}`] = 0;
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

  /** Repeats an attempt that costs calls or reads, with growing pauses, until nothing is wrong. The last problem is the failure. */
  retry(attempt: Attempt): Promise<void> {
    const { scheduler } = this.cluster;
    let problem = 'no answer: the first attempt does not end';
    const repeat = async (): Promise<void> => {
      for (let pauseMs = RETRY_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, RETRY_MS_MAX)) {
        const found = await attempt();
        if (found === undefined) return;
        problem = found;
        await new Promise<void>((resolve) => void scheduler.at(this.nowMs + pauseMs, resolve));
      }
    };
    return this.settled(
      repeat(),
      () => problem,
      () => this.pass(),
    );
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
