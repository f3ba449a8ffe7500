/**
 * Makes glibc's allocator return free memory to the system. Each thread has an arena, which stays at its largest size, and Node's
 * threads take turns at the databases' work. So a broker would keep two to six times what it uses. See mallopt(3) and malloc_trim(3).
 */
import { createRequire } from 'node:module';
import type { Problem } from '../../core/protocol/problem.ts';

const LIBRARY = 'libc.so.6';
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
/** Larger blocks, and more free space at an arena's end, return at once. Left alone, glibc raises these limits to 32 and 64 MiB. */
const KEPT_BYTES_MAX = 1024 * 1024;

/** The used part of ffi-rs 1.3.7. */
interface Ffi {
  readonly DataType: Readonly<Record<'I32' | 'U64', number>>;
  readonly open: (library: { library: string; path: string }) => void;
  readonly load: (call: { library: string; funcName: string; retType: number; paramsType: number[]; paramsValue: number[] }) => number;
}

export interface Allocator {
  /** Returns the free pages inside the arenas. It takes some milliseconds. */
  trim(): void;
  /** Lowers the allocator's limits for the rest of the process. */
  tighten(): void;
}

/** On Linux the broker needs glibc; other systems are left as they are. */
export function openAllocator(): Allocator | Problem | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    // The package `ffi-rs` would choose the binary by a diagnostic report, which waits for all threads and asks DNS about each socket.
    const { DataType, load, open } = createRequire(import.meta.url)(`@yuuang/ffi-rs-linux-${process.arch}-gnu`) as Ffi;
    open({ library: LIBRARY, path: LIBRARY });
    // The results are plain numbers: freeing one aborts the process.
    const call = { library: LIBRARY, retType: DataType.I32, freeResultMemory: false };
    return {
      trim: () => void load({ ...call, funcName: 'malloc_trim', paramsType: [DataType.U64], paramsValue: [0] }),
      tighten() {
        for (const option of [M_TRIM_THRESHOLD, M_MMAP_THRESHOLD])
          load({ ...call, funcName: 'mallopt', paramsType: [DataType.I32, DataType.I32], paramsValue: [option, KEPT_BYTES_MAX] });
      },
    };
  } catch (error) {
    return { problem: `free memory cannot be returned to the system (${String(error)}): reinstall the broker, or set MALLOC_ARENA_MAX=1` };
  }
}
