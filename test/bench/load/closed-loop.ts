/** Keeps a number of instances running, on any engine, and measures what they cost. */
import { availableParallelism } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import { machineMicros } from '../../support/process-usage.ts';

/** Time between two looks for the last instances, in milliseconds. */
const TICK_MS = 5;

/** What such a loop measures. */
export interface LoopFigures {
  readonly instancesPerSecond: number;
  /** Of the engine and all that works for it, such as its database, for one instance. */
  readonly brokerCpuMicros: number;
  /** Of this process, which is the client and the worker. */
  readonly driverCpuMicros: number;
  readonly bothCpuMicros: number;
  readonly createToJobMs: Quantiles;
  readonly createToCompletedMs: Quantiles;
  readonly errors: number;
  /** Processor time of all other programs, as a share of what the machine has. */
  readonly othersShare: number;
}

interface Quantiles {
  readonly p50: number;
  readonly p99: number;
}

/** One of the instances that run at the same time. */
interface Slot {
  startedMs: number;
  /** Answers that are still missing: of the creation and of the completion. */
  open: number;
}

/** A new instance starts when another one has completed. Who starts them tells the loop what happened. */
export class ClosedLoop {
  completed = 0;
  /** The other slots begin no instances. */
  usedSlots = Number.POSITIVE_INFINITY;
  #errors = 0;
  #toJobMs: number[] = [];
  #toEndMs: number[] = [];
  readonly #slots: Slot[];
  #start: (slot: number) => void = () => {};
  #running = false;

  constructor(inFlight: number) {
    this.#slots = Array.from({ length: inFlight }, () => ({ startedMs: 0, open: 0 }));
  }

  get inFlight(): number {
    return this.#slots.length;
  }

  /** Starts an instance for each slot. */
  run(start: (slot: number) => void): void {
    this.#start = start;
    this.#running = true;
    for (let slot = 0; slot < this.#slots.length; slot++) this.#begin(slot);
  }

  stop(): void {
    this.#running = false;
  }

  /**
   * Measures for so long. `cpuMicros`: processor time so far of the engine and all that works for it. `caughtUp` waits
   * for a part of the engine that can fall behind. The loop stops for it before and after, so all of its work counts.
   */
  async measure(seconds: number, cpuMicros: () => number, caughtUp?: () => Promise<unknown>): Promise<LoopFigures> {
    if (caughtUp !== undefined) await this.stopUntil(caughtUp);
    this.completed = 0;
    this.#errors = 0;
    this.#toJobMs = [];
    this.#toEndMs = [];
    const before = { machine: machineMicros(), engine: cpuMicros(), own: process.cpuUsage(), atMs: performance.now() };
    if (caughtUp !== undefined) this.run(this.#start);
    await wait(seconds * 1000);
    if (caughtUp !== undefined) await this.stopUntil(caughtUp);
    const { user, system } = process.cpuUsage(before.own);
    const engine = cpuMicros() - before.engine;
    const others = machineMicros() - before.machine - engine - user - system;
    const tookMs = performance.now() - before.atMs;
    const { completed } = this;
    if (completed === 0)
      throw new Error(`Expected instances that complete, but none did in ${seconds} s: measure longer, or on a quiet machine`);
    return {
      instancesPerSecond: Math.round((completed / tookMs) * 1000),
      brokerCpuMicros: Math.round(engine / completed),
      driverCpuMicros: Math.round((user + system) / completed),
      bothCpuMicros: Math.round((engine + user + system) / completed),
      createToJobMs: quantiles(this.#toJobMs),
      createToCompletedMs: quantiles(this.#toEndMs),
      errors: this.#errors,
      othersShare: Number(Math.max(0, others / (tookMs * 1000 * availableParallelism())).toFixed(3)),
    };
  }

  job(slot: number): void {
    this.#toJobMs.push(performance.now() - (this.#slots[slot]?.startedMs ?? 0));
  }

  created(slot: number, isGood: boolean): void {
    if (!isGood) this.#errors++;
    this.#answered(slot);
  }

  ended(slot: number, isGood: boolean): void {
    if (isGood) this.completed++;
    else this.#errors++;
    this.#toEndMs.push(performance.now() - (this.#slots[slot]?.startedMs ?? 0));
    this.#answered(slot);
  }

  /** Stops, and waits for the open instances and then for `caughtUp`. */
  async stopUntil(caughtUp: () => Promise<unknown>): Promise<void> {
    this.stop();
    while (this.#slots.some(({ open }) => open > 0)) await wait(TICK_MS);
    await caughtUp();
  }

  #begin(index: number): void {
    const slot = this.#slots[index];
    if (slot === undefined || index >= this.usedSlots) return;
    slot.startedMs = performance.now();
    slot.open = 2;
    this.#start(index);
  }

  #answered(index: number): void {
    const slot = this.#slots[index];
    if (slot !== undefined && --slot.open === 0 && this.#running) this.#begin(index);
  }
}

function quantiles(values: number[]): Quantiles {
  values.sort((left, right) => left - right);
  const at = (share: number): number => Number((values[Math.floor((values.length - 1) * share)] ?? 0).toFixed(2));
  return { p50: at(0.5), p99: at(0.99) };
}
