/** How much of its thread and of its heap this process uses. */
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
