/** Tests when an exporter counts as failing. */
import { expect, test } from 'vitest';
import { systemPlatform } from '../../platform/platform.ts';
import { ExportTroubles } from './export-troubles.ts';

test('an exporter fails from its first error until the last partition gets past what has failed', () => {
  let nowMs = 1_000;
  const lines: string[] = [];
  const clock = { ...systemPlatform.clock, nowMs: () => nowMs, monotonicMs: () => nowMs };
  const troubles = new ExportTroubles(clock, (level) => lines.push(level));
  troubles.failed(1, { stage: 'progress', reason: 'no state' });
  troubles.failed(2, { stage: 'open', reason: 'down' });
  nowMs += 5_000;
  troubles.succeeded(2, 'open');
  troubles.succeeded(1, 'open');
  troubles.succeeded(1, 'export');
  troubles.failed(1, { stage: 'progress', reason: 'no state' });
  expect(troubles.failure).toEqual({ reason: 'no state', failingSinceMs: 1_000, failingMs: 5_000 });
  troubles.succeeded(1, 'progress');
  expect(troubles.failure).toEqual({ reason: '', failingSinceMs: undefined, failingMs: 0 });
  expect(lines).toEqual(['warn', 'warn', 'info']);
});
