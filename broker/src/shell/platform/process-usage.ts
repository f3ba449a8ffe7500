/** How much of its thread and of its heap this process uses. */
import { readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';

export interface ProcessUsage {
  /** Milliseconds since the start in which the main thread was not idle. */
  readonly busyMs: number;
  /** The used part of the heap's limit, from 0 to 1. It includes garbage. */
  readonly heapShare: number;
}

export function processUsage(): ProcessUsage {
  const heap = getHeapStatistics();
  return { busyMs: performance.eventLoopUtilization().active, heapShare: heap.used_heap_size / heap.heap_size_limit };
}

/** Its second number is the time on a run queue, in nanoseconds (Linux, Documentation/scheduler/sched-stats.rst). */
const SCHEDULER_FILE = '/proc/self/schedstat';
let hasSchedulerFile = true;

/** See `Platform.processorWaitMs`. Only Linux tells it; elsewhere it is 0. */
export function processorWaitMs(): number {
  try {
    return hasSchedulerFile ? Number(readFileSync(SCHEDULER_FILE, 'utf8').split(' ')[1]) / 1e6 || 0 : 0;
  } catch {
    hasSchedulerFile = false;
    return 0;
  }
}
