/** Tests that the page of broker flags and the pictures of the guide are up to date. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { configOptions } from '../../broker/src/app/config/config.ts';
import { top } from './source-file.ts';

const page = readFileSync(new URL('../../docs/reference/broker-flags.md', import.meta.url), 'utf8');

/** The first three cells of each row: flag, default, what it takes. */
const rows = [...page.matchAll(/^\| (`--[^|]*) \| ([^|]*) \| ([^|]*) \|/gm)].map(([, ...cells]) => cells.map((cell) => cell.trim()));

function shownDefault(fallback: unknown, derived?: string): string {
  if (derived !== undefined) return derived;
  if (Array.isArray(fallback)) return fallback.length === 0 ? 'none' : fallback.join(',');
  return typeof fallback === 'number' ? String(fallback) : `\`${String(fallback)}\``;
}

test('every option has its row, in the order of the help, with its default and its bounds', () => {
  const expected = Object.values(configOptions).map(({ flag, defaultValue, defaultText, expected: takes }) => [
    `\`--${flag}\``,
    shownDefault(defaultValue, defaultText),
    takes,
  ]);
  expect(rows).toEqual(expected);
});

test('the pictures of the guide are the drawn ones: `npm run generate -- pictures` writes them', () => {
  execFileSync(process.execPath, ['tools/docs/pictures.mjs', '--check'], { cwd: top, stdio: 'pipe' });
});
