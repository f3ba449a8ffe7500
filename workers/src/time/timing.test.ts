/** The clock of the machine. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { realTiming } from './timing.ts';

test('follows fake timers that replace `performance`', () => {
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal('performance', { timeOrigin: 1_000, now: () => 5 });
  expect(realTiming.now()).toBe(1_005);
});
