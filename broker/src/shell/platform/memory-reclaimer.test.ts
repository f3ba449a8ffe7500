/** A process near its limit gives unused memory back, and one with room does so only at a new peak. */
import { expect, test, vi } from 'vitest';
import { processBytes } from './memory-limits.ts';
import { type ProcessMemory, reclaimMemory } from './memory-reclaimer.ts';

const MIB = 1024 * 1024;

function start(parts: Partial<ProcessMemory> = {}) {
  const sizes = { used: 0, free: 0, deadBuffers: 0 };
  const calls: string[] = [];
  const log = { info: () => {}, warn: vi.fn<() => void>(), error: () => {} };
  let look = (): void => {};
  const schedule = (_delayMs: number, next: () => void) => {
    look = next;
    return () => {};
  };
  const change = (call: string, changes: Partial<typeof sizes>): void => {
    calls.push(call);
    Object.assign(sizes, changes);
  };
  reclaimMemory(512 * MIB, { schedule }, log, {
    residentBytes: () => (sizes.used + sizes.free + sizes.deadBuffers) * MIB,
    bufferBytes: () => sizes.deadBuffers * MIB,
    collectGarbage: () => change('collect', { free: sizes.free + sizes.deadBuffers, deadBuffers: 0 }),
    openAllocator: () => ({ trim: () => change('trim', { free: 0 }), tighten: () => change('tighten', {}) }),
    ...parts,
  });
  const callsAt = (mib: Partial<typeof sizes>): readonly string[] => {
    Object.assign(sizes, mib);
    for (let looks = 0; looks < 5; looks++) look();
    return calls.splice(0);
  };
  return { callsAt, log };
}

test('memory is reclaimed near the limit, and again only after it has grown', () => {
  const { callsAt } = start();
  expect(callsAt({ used: 100, free: 100, deadBuffers: 50 })).toEqual([]);
  expect(callsAt({ used: 220 })).toEqual(['tighten', 'trim']);
  expect(callsAt({ free: 10 })).toEqual([]);
  expect(callsAt({ used: 400 })).toEqual(['collect', 'trim']);
  expect(callsAt({ deadBuffers: 10 })).toEqual([]);
  expect(callsAt({ deadBuffers: 30 })).toEqual(['collect', 'trim']);
});

test('a process with room trims at a new peak, but not when it reaches the same size again', () => {
  const { callsAt } = start();
  expect(callsAt({ used: 100 })).toEqual([]);
  expect(callsAt({ free: 10 })).toEqual([]);
  expect(callsAt({ free: 90 })).toEqual(['trim']);
  expect(callsAt({ free: 100 })).toEqual([]);
  expect(callsAt({ free: 140 })).toEqual(['trim']);
});

test('a process with room does not warn that it lacks access to the allocator', () => {
  const { callsAt, log } = start({ openAllocator: () => ({ problem: 'no library' }) });
  for (const used of [100, 200]) callsAt({ used });
  expect(log.warn).not.toHaveBeenCalled();
});

test('without access to the allocator, it warns once and still collects', () => {
  const { callsAt, log } = start({ openAllocator: () => ({ problem: 'no library' }) });
  callsAt({ used: 300 });
  expect(callsAt({ used: 400, deadBuffers: 30 })).toEqual(['collect']);
  expect(log.warn).toHaveBeenCalledOnce();
});

test('a process that stays near its limit warns once, and again after it had room', () => {
  const { callsAt, log } = start();
  const warnings = [{ used: 400, free: 100 }, { used: 470 }, { used: 500 }, { used: 300 }, { used: 470 }].map((sizes) => {
    callsAt(sizes);
    return log.warn.mock.calls.length;
  });
  expect(warnings).toEqual([0, 1, 1, 1, 2]);
});

test.each([
  [128, Number.POSITIVE_INFINITY, 1, 512],
  [4096, Number.POSITIVE_INFINITY, 4, 8192],
  [1024, 1600, 4, 400],
])('with a heap of %i MiB and a container of %d MiB for %i, a process gets %i MiB', (heap, container, processes, limit) => {
  expect(processBytes({ heapBytes: heap * MIB, containerBytes: container * MIB }, processes) / MIB).toBe(limit);
});
