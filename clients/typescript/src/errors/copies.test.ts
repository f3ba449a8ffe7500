/** `instanceof` with two copies of the package. @isolated It loads a module again. */
import { expect, test, vi } from 'vitest';
import { MillraceError } from './errors.ts';

test('instanceof knows the errors of another copy, and nothing else', async () => {
  vi.resetModules();
  const { MillraceError: Copy } = await import('./errors.ts');
  class Special extends MillraceError {}
  const error = new Copy('NOT_FOUND', 'gone');
  const values: unknown[] = [error, new Special('ABORTED', ''), Object.assign(new Error(), error), Copy.prototype, null, 'text'];
  expect(Copy).not.toBe(MillraceError);
  expect(values.map((value) => value instanceof MillraceError)).toEqual([true, true, false, false, false, false]);
  expect(values.map((value) => value instanceof Special)).toEqual([false, true, false, false, false, false]);
});
