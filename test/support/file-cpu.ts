/** Runs before each test file, and notes its CPU time with that of its child processes for tools/tests/count-tests.mjs. Linux only. */
import { existsSync } from 'node:fs';
import { afterAll } from 'vitest';
import { cpuMicros } from './process-usage.ts';

if (existsSync(`/proc/self/task/${process.pid}/children`)) {
  const before = cpuMicros(process);
  // oxlint-disable-next-line no-empty-pattern -- Vitest demands a pattern as the first parameter.
  afterAll(({}, { meta }) => void Object.assign(meta, { cpuMicros: cpuMicros(process) - before }));
}
