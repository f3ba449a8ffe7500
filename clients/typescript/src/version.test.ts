/** The user agent has the version of the package. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { SDK_PRODUCT } from './version.ts';

test('the version is that of package.json', () => {
  const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string };
  expect(SDK_PRODUCT).toBe(`millrace-typescript/${version}`);
});
