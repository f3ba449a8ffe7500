/** The disk of a process that has no descriptor left. */
import fs from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeDisk } from './node-disk.ts';

test('files open again and again, although others take every free descriptor', () => {
  const open = () => nodeDisk.open(import.meta.filename, 'read');
  open().close();
  const { openSync, closeSync } = fs;
  let free = 0;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(fs, 'openSync').mockImplementation((path, flags) => {
    if (free === 0) throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
    free--;
    return openSync(path, flags);
  });
  vi.spyOn(fs, 'closeSync').mockImplementation((descriptor) => {
    free++;
    closeSync(descriptor);
  });
  for (let round = 0; round < 40; round++) {
    free = 0;
    expect(() => open().close()).not.toThrow();
  }
});
