/** How much memory this process may use. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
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
  const containerBytes = Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, inheritedLimitBytes('/'));
  return { heapBytes: oldGenerationBytes(flags, getHeapStatistics().heap_size_limit), containerBytes };
}

/**
 * The lowest memory limit of this process's cgroup and its parents, of which Node reads only the first. Infinite without one. A cgroup
 * namespace hides the parents in v2, while v1 reports their limit. `root` is that of the file system.
 */
export function inheritedLimitBytes(root: string): number {
  const read = (...path: string[]): string => {
    try {
      return readFileSync(join(root, ...path), 'utf8');
    } catch {
      return '';
    }
  };
  const groups = read('proc/self/cgroup');
  const v1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m.exec(groups)?.[1];
  const names = (v1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? '').split('/');
  const limits = names.map((_, depth) => {
    const group = names.slice(0, depth + 1);
    if (v1 === undefined) return read('sys/fs/cgroup', ...group, 'memory.max');
    return /^hierarchical_memory_limit (\d+)$/m.exec(read('sys/fs/cgroup/memory', ...group, 'memory.stat'))?.[1];
  });
  // No limit is "max" in v2, and nearly 2^63 in v1.
  return Math.min(...limits.map(Number).filter((bytes) => Number.isSafeInteger(bytes) && bytes > 0));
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
