/**
 * Warns of tasks and interceptors that were declared but belong to no running worker. The worker builder is immutable, so a statement such
 * as `builder.task(...)` whose result is discarded silently adds nothing. This file tracks the tree of builders to detect that.
 */
import type { Logger } from './telemetry/log.ts';
import type { Cancel, Timing } from './time/timing.ts';

/** After a builder is run, how long the program has to run the builders derived from it before they count as unused, in milliseconds. */
const START_MS_MAX = 3_000;
/** The most unused additions that are tracked for one builder, and listed in one warning. */
const UNUSED_MAX = 100;

export const CHAIN_REMEDY = 'task, batch and use return a new builder: chain the calls, or write builder = builder.task(...)';

let hasRun = false;
let warnAtExit: (() => void) | undefined;

/** Warns if the process is about to exit without having run any worker. Once `noteRun` has been called, there is no such warning. */
export function expectRun(unused: string, remedy: string, log: Logger): void {
  if (hasRun || warnAtExit) return;
  warnAtExit = () =>
    log.warn(`the process ends, and no worker has run. ${remedy}`, { code: 'worker-declaration-unused', unused: [unused] });
  process.once('beforeExit', warnAtExit);
}

export function noteRun(): void {
  hasRun = true;
  if (warnAtExit) process.off('beforeExit', warnAtExit);
  warnAtExit = undefined;
}

/** A node in the tree of builders. Each call of `task`, `batch` or `use` derives a child. */
export class Declaration {
  readonly #base: Declaration | undefined;
  readonly #addition: string;
  /** The children of this builder that no running worker descends from. */
  readonly #unused = new Set<Declaration>();
  #worker: { readonly log: Logger; readonly timing: Timing } | undefined;
  #cancelCheck: Cancel | undefined;

  constructor(base?: Declaration, addition = '') {
    this.#base = base;
    this.#addition = addition;
  }

  /** `addition` names what the new builder adds, for the warning. */
  derive(addition: string): Declaration {
    const derived = new Declaration(this, addition);
    if (this.#unused.size < UNUSED_MAX) this.#unused.add(derived);
    this.#scheduleCheck();
    return derived;
  }

  /**
   * Records that a worker has started from this builder. Call the returned function when the worker stops. Only unused children of this
   * builder are reported: other branches of its ancestors are different workers, which this process need not run.
   */
  started(log: Logger, timing: Timing): Cancel {
    Declaration.#markUsed(this);
    this.#worker = { log, timing };
    this.#scheduleCheck();
    return () => {
      this.#cancelCheck?.();
      this.#worker = this.#cancelCheck = undefined;
    };
  }

  static #markUsed(last: Declaration): void {
    for (let one = last; one.#base !== undefined; one = one.#base) one.#base.#unused.delete(one);
  }

  #scheduleCheck(): void {
    if (this.#unused.size === 0) return;
    this.#cancelCheck?.();
    this.#cancelCheck = this.#worker?.timing.after(START_MS_MAX, () => this.#check());
  }

  #check(): void {
    const found = [...this.#unused];
    this.#unused.clear();
    for (const one of found) if (found.length < UNUSED_MAX) found.push(...one.#unused);
    if (found.length === 0) return;
    const unused = found.slice(0, UNUSED_MAX).map((one) => one.#addition);
    this.#worker?.log.warn(`declared, but part of no running worker. ${CHAIN_REMEDY}`, { code: 'worker-declaration-unused', unused });
  }
}
