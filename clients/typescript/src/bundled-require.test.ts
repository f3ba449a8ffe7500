/** Only a `require` that throws gets a global one beside it. `npm run try -- packages` tests the same with esbuild itself. */
import { readFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';

const source = readFileSync(new URL('bundled-require.ts', import.meta.url), 'utf8');

test.each([
  ['() => { throw new Error("Dynamic require is not supported"); }', process],
  ['() => process', undefined],
  ['undefined', undefined],
])('where require is %s', (local, loaded) => {
  expect(runInNewContext(`const require = ${local}; ${source}; globalThis.require?.('process')`, { process })).toBe(loaded);
});
