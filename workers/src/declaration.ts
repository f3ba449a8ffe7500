/** Finds tasks and interceptors that were added to a builder in a statement of their own, and so belong to no worker. */
import type { Logger } from './telemetry/log.ts';
import type { Cancel, Timing } from './time/timing.ts';

/** A program that runs a builder has so long to run those derived from it, too. Milliseconds. */
const START_MS_MAX = 3_000;
/** Additions to one builder that are remembered, and named in one warning. */
const UNUSED_MAX = 100;

export const CHAIN_REMEDY = 'task, batch and use return a new builder: chain the calls, or write builder = builder.task(...)';

let hasRun = false;
let warnAtExit: (() => void) | undefined;

/** Warns if the process runs out of work before any worker has run. One that runs a worker may leave others unused. */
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

/** One builder among those that were derived from each other. */
export class Declaration {
  readonly #base: Declaration | undefined;
  readonly #addition: string;
  /** Builders derived from this one of which no worker has come. */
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
   * A worker of this builder has started; call the result when it has ended. Only additions to this very builder are reported.
   * Those to its bases are other workers, which this process need not run.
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
