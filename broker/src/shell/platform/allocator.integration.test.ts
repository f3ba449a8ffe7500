/** The real allocator, in a process of its own, because its limits cannot be set back. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const program = `
  import { openAllocator } from '${new URL('../../../dist/shell/platform/allocator.js', import.meta.url).href}';
  const allocator = openAllocator();
  allocator.tighten();
  globalThis.buffers = Array.from({ length: 2048 }, () => Buffer.alloc(32 * 1024, 1));
  buffers = buffers.filter((_, index) => index % 16 === 15);
  await new Promise(setImmediate);
  gc();
  const before = process.memoryUsage.rss();
  allocator.trim();
  console.log(String((before - process.memoryUsage.rss()) / 2 ** 20));`;

test.runIf(process.platform === 'linux')('a trim returns the free memory between blocks that are in use', async () => {
  const flags = ['--expose-gc', '--no-concurrent-array-buffer-sweeping', '--input-type=module'];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--eval', program]);
  expect(Number(stdout)).toBeGreaterThan(30);
});
