/**
 * The memory that the states of all replicas in a process may take together. As it fills, waiting work is paged out to the store,
 * then commands are refused by their admission class, and jobs that are paged out are no longer given to workers.
 */
import type { State } from '../../../../core/engine/state/state.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { MemoryLimits } from '../../../platform/memory-limits.ts';
import { type AdmissionClass, CLASS_LIMITS } from './admission-class.ts';

const MIB = 1024 * 1024;
/** Heap of a broker without any state. */
const BASE_HEAP_BYTES = 40 * MIB;
/** Memory of the whole process of such a broker, with the thread of the history and the buffers of both databases. */
const BASE_PROCESS_BYTES = 256 * MIB;
/** The budget's share of the spare memory. The rest is for garbage, and for copies on their way to the log, the store and workers. */
const STATE_SHARE = 1 / 2;
/** The smallest budget. A few commands of the largest size must fit. */
const BUDGET_BYTES_MIN = 24 * MIB;

/** Instances, and other rows that can be paged out, may each keep `ofRest` of what everything else leaves, and at least `min` of the budget. */
const PAGEABLE_SHARE = { ofRest: 1 / 8, min: 1 / 32 };
/** A limit counts as cleared only at this share of it. Otherwise each new row would cause another eviction, or another warning. */
const LOW_WATERMARK = 3 / 4;
/** Buffered messages may stay for days, and no worker can free them. They are refused at this share, so that jobs can still start. */
const BUFFER_SHARE = 3 / 4;
/** Above this share of the budget, workers get no jobs that are paged out. It leaves room for the commands of the jobs that run. */
const JOBS_HELD_FROM = 1.25;
/**
 * Running jobs may take this share even if the indexes of paged-out rows fill the budget, because only finished work frees those indexes.
 */
const RUNNING_SHARE = 1 / 4;
/** Memory that one activation may need: it loads up to 4 MiB of jobs, and the response is copied several times. */
const ACTIVATION_BYTES = 32 * MIB;

const REMEDY =
  "Let workers finish jobs, resolve incidents, wake or cancel waiting instances, give messages a shorter time to live, or raise the container's memory and --max-old-space-size";

/** Estimated bytes of rows. */
interface MemoryUse {
  all: number;
  instances: number;
  /** Rows outside of instances that can be paged out, such as messages and timers. */
  rows: number;
  /** The index entries that stay in memory for those rows once they are paged out. */
  indexes: number;
}

const KINDS = ['all', 'instances', 'rows', 'indexes'] as const;
const NO_USE: Readonly<MemoryUse> = { all: 0, instances: 0, rows: 0, indexes: 0 };

/** Returns the size of the budget. `processes`: how many brokers share the container. */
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
    return this.#sum.instances > this.#roomFor(this.#sum.instances);
  }

  /** The bytes of other rows that must leave the memory. */
  get excessRowBytes(): number {
    const { rows } = this.#sum;
    const roomBytes = this.#roomFor(rows);
    return rows > roomBytes ? rows - LOW_WATERMARK * roomBytes : 0;
  }

  /** Whether anything must leave the memory. */
  get isShort(): boolean {
    return this.mustPage || this.excessRowBytes > 0;
  }

  /** Whether paged-out jobs must stay on the disk, because running jobs, or rows that earlier ones have left, fill the memory. */
  get holdsJobsBack(): boolean {
    const { all, indexes } = this.#sum;
    return all > JOBS_HELD_FROM * this.bytes && all - indexes > RUNNING_SHARE * this.bytes;
  }

  /** Whether a command of this class fits. `comingBytes`: its size, plus that of accepted commands which no state reflects yet. */
  admits(admissionClass: AdmissionClass, comingBytes: number): boolean {
    return this.#sum.all + comingBytes <= CLASS_LIMITS[admissionClass].memory * this.bytes;
  }

  /** Whether a message fits that must be buffered. Instances do not count, because they can be paged out or end. */
  admitsBuffered(comingBytes: number): boolean {
    return this.#sum.all - this.#sum.instances + comingBytes <= BUFFER_SHARE * this.bytes;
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
    if (this.#sum.all < LOW_WATERMARK * this.bytes) this.#hasWarned = false;
    return all;
  }

  /** Call it when a command is refused for lack of memory. Warns once, and returns the reason for the caller. */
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

  /** The bytes that instances, or pageable rows, may keep in memory. `ownBytes`: what they take now. */
  #roomFor(ownBytes: number): number {
    return Math.max(PAGEABLE_SHARE.min * this.bytes, PAGEABLE_SHARE.ofRest * (this.bytes - (this.#sum.all - ownBytes)));
  }

  #replace(partitionId: number, use: Readonly<MemoryUse>): void {
    const before = this.#uses.get(partitionId) ?? NO_USE;
    for (const kind of KINDS) this.#sum[kind] += use[kind] - before[kind];
    this.#uses.set(partitionId, use);
  }
}
