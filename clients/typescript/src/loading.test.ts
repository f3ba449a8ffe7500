/** The client has all its code from the start. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

test('no module is loaded on demand, which Jest cannot do by default', () => {
  const paths = readdirSync(new URL('.', import.meta.url), { recursive: true, encoding: 'utf8' });
  const sources = paths.filter((path) => /(?<!\.test|\.suite)\.ts$/.test(path));
  expect(sources).toContain('client.ts');
  expect(sources.filter((path) => /\bimport\(/.test(readFileSync(new URL(path, import.meta.url), 'utf8')))).toEqual([]);
});
