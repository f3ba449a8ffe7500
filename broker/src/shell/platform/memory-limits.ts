/** How much memory this process may use. */
import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;
/** V8's limit includes three semi-spaces for young objects, where no state can stay. */
const SEMI_SPACES = 3;
/** A small heap says nothing about the databases and the other threads. */
const ASSUMED_BYTES_MIN = 512 * MIB;

export interface MemoryLimits {
  /** Of the main thread's old generation. */
  readonly heapBytes: number;
  /** Of all processes in the container; infinite without a limit. */
  readonly containerBytes: number;
}

export function memoryLimits(): MemoryLimits {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  // Without a limit, Node returns 0, undefined or 2^64, depending on its version.
  const containerBytes = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return { heapBytes: oldGenerationBytes(flags, getHeapStatistics().heap_size_limit), containerBytes };
}

/** What one of so many processes in a container should stay within. Node gives its heap half of a container, and the reverse is assumed. */
export function processBytes({ heapBytes, containerBytes }: MemoryLimits, processes: number): number {
  return Math.min(containerBytes / processes, Math.max(ASSUMED_BYTES_MIN, 2 * heapBytes));
}

/** V8 tells only the limit of both generations. Unless a flag sets one of them, the young one is small beside the old one. */
export function oldGenerationBytes(flags: string, limitBytes: number): number {
  const bytesOf = (space: string): number =>
    MIB * Number([...flags.matchAll(new RegExp(`--max[-_]${space}[-_]space[-_]size=(\\d+)`, 'g'))].at(-1)?.[1] ?? 0);
  return Math.min(limitBytes, bytesOf('old') || limitBytes - SEMI_SPACES * bytesOf('semi'));
}
