/** The memory that the states of all replicas in a process may take together. It decides paging and admission. */
import type { State } from '../../../../core/engine/state/state.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { MemoryLimits } from '../../../platform/memory-limits.ts';
import { ALLOWANCES, type CommandEffect } from './command-effect.ts';

const MIB = 1024 * 1024;
/** Heap of a broker without any state. */
const BASE_HEAP_BYTES = 40 * MIB;
/** The same for its process, with the thread of the history and the buffers of both databases. */
const BASE_PROCESS_BYTES = 256 * MIB;
/** The other half of the rest is for garbage, and for copies on their way to the log, the store and workers. */
const STATE_SHARE = 1 / 2;
/** Some commands of the largest size must fit. */
const BUDGET_BYTES_MIN = 24 * MIB;

/** The share of the budget for process instances that could be paged out. It shrinks when other rows need the room. */
const INSTANCES_SHARE = { max: 1 / 8, ofRest: 1 / 4, min: 1 / 32 };
/** The same for the other rows that could be paged out: of what the rest leaves, and at least of the whole budget. */
const ROWS_SHARE = { ofRest: 1 / 8, min: 1 / 32 };
/** So much of their share stays when they exceed it. */
const ROWS_KEPT = 3 / 4;
/** Jobs that run may take this share even if other rows fill the budget, so that work can end. */
const RUNNING_SHARE = 1 / 4;
/** From this share of the budget on, jobs are also held back by the rows that earlier ones have left, such as subscriptions to signals. */
const OVERFULL_FROM = 1.5;
/** An activation brings up to 4 MiB of jobs, and their answer is copied several times. */
const ACTIVATION_BYTES = 32 * MIB;
/** A warning is repeated only after the use was this far below its limit. */
const RECOVERED_SHARE = 0.9;

const REMEDY =
  "Let workers finish jobs, resolve incidents, wake or cancel waiting instances, give messages a shorter time to live, or raise the container's memory and --max-old-space-size";

/** Estimated bytes of rows. */
interface MemoryUse {
  all: number;
  instances: number;
  /** Of the other tables whose rows can be paged out. */
  rows: number;
  /** What stays of their paged-out rows. */
  indexes: number;
}

const KINDS = ['all', 'instances', 'rows', 'indexes'] as const;
const NO_USE: Readonly<MemoryUse> = { all: 0, instances: 0, rows: 0, indexes: 0 };

/** `processes`: how many brokers share the container. */
export function memoryBudgetBytes({ heapBytes, containerBytes }: MemoryLimits, processes: number): number {
  const spareBytes = Math.min(heapBytes - BASE_HEAP_BYTES, containerBytes / processes - BASE_PROCESS_BYTES);
  return Math.max(BUDGET_BYTES_MIN, Math.floor(STATE_SHARE * spareBytes));
}

export class MemoryBudget {
  readonly bytes: number;
  readonly #log: Logger;
  readonly #uses = new Map<number, Readonly<MemoryUse>>();
  readonly #sum: MemoryUse = { ...NO_USE };
  #hasWarned = false;

  constructor(bytes: number, log: Logger) {
    this.bytes = bytes;
    this.#log = log;
  }

  /** Number of replicas that share the budget. */
  get replicas(): number {
    return Math.max(1, this.#uses.size);
  }

  /** How many activations of one replica may read jobs from the disk at a time. */
  get activationsMax(): number {
    return Math.ceil(this.bytes / this.replicas / ACTIVATION_BYTES);
  }

  /** Whether process instances must leave the memory. */
  get mustPage(): boolean {
    const { all, instances } = this.#sum;
    const roomBytes = Math.min(INSTANCES_SHARE.max * this.bytes, INSTANCES_SHARE.ofRest * (this.bytes - (all - instances)));
    return instances > Math.max(INSTANCES_SHARE.min * this.bytes, roomBytes);
  }

  /** The bytes of other rows that must leave the memory. */
  get excessRowBytes(): number {
    const { all, instances, rows } = this.#sum;
    const roomBytes = Math.max(ROWS_SHARE.min * this.bytes, ROWS_SHARE.ofRest * (this.bytes - (all - instances - rows)));
    return rows > roomBytes ? rows - ROWS_KEPT * roomBytes : 0;
  }

  /** Whether anything must leave the memory. */
  get isShort(): boolean {
    return this.mustPage || this.excessRowBytes > 0;
  }

  /** Whether jobs must stay on the disk, because earlier ones fill the memory. Indexes alone hold nothing back: jobs must end to free them. */
  get holdsJobsBack(): boolean {
    const { all, instances, indexes } = this.#sum;
    if (all > OVERFULL_FROM * this.bytes) return all - indexes > RUNNING_SHARE * this.bytes;
    return all > ALLOWANCES.continues.memory * this.bytes && instances > RUNNING_SHARE * this.bytes;
  }

  /** `comingBytes`: of the command, and of what else was accepted and is in no state. */
  admits(effect: CommandEffect, comingBytes: number): boolean {
    const { all, instances } = this.#sum;
    if (effect !== 'buffers') return all + comingBytes <= ALLOWANCES[effect].memory * this.bytes;
    return all - instances + comingBytes <= ALLOWANCES.buffers.memory * this.bytes && this.admits('begins', comingBytes);
  }

  /** Notes what a replica has in memory, and returns its bytes. */
  note(partitionId: number, { tables, pages, pagedTables }: State): number {
    let [indexes, rows] = [0, 0];
    for (const paged of pagedTables) {
      indexes += paged.bytes;
      rows += paged.pageableBytes;
    }
    let all = indexes;
    for (const { bytes } of tables.values()) all += bytes;
    this.#replace(partitionId, { all, instances: pages.bytes, rows, indexes });
    if (this.admits('buffers', (1 - RECOVERED_SHARE) * this.bytes)) this.#hasWarned = false;
    return all;
  }

  /** A command was refused for lack of memory. Returns the reason. */
  refused(): string {
    if (!this.#hasWarned)
      this.#log.warn(
        { usedBytes: this.#sum.all, budgetBytes: this.bytes },
        `the memory is nearly full, so commands are refused. ${REMEDY}`,
      );
    this.#hasWarned = true;
    const [used, budget] = [this.#sum.all, this.bytes].map((bytes) => Math.round(bytes / MIB));
    return `the memory of the broker is nearly full: unfinished work takes ${used} MiB of a budget of ${budget} MiB; retry later. ${REMEDY}`;
  }

  release(partitionId: number): void {
    this.#replace(partitionId, NO_USE);
    this.#uses.delete(partitionId);
  }

  #replace(partitionId: number, use: Readonly<MemoryUse>): void {
    const before = this.#uses.get(partitionId) ?? NO_USE;
    for (const kind of KINDS) this.#sum[kind] += use[kind] - before[kind];
    this.#uses.set(partitionId, use);
  }
}
