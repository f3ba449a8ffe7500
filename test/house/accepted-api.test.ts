/** The check of the public API finds planted breaks, and accepting does not hide them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeEach, expect, it } from 'vitest';
import { compareApi, NAMES } from '../../tools/scripts/accepted-api.mjs';
import { exportedNames } from '../../tools/scripts/public-names.mjs';

const folder = mkdtempSync(join(tmpdir(), 'millrace-api-'));
const accepted = join(folder, 'api');
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const released = `
interface Base { close(): void; }
export interface Client extends Base { command(name: string): void; }
export type Part = 'poll' | 'work';
export declare class Failure { static is(value: unknown): boolean; }
export declare function placed(): void;`;

function check(declarations: string, accept: boolean): string[] {
  const file = join(folder, 'index.d.ts');
  writeFileSync(file, declarations);
  const names = exportedNames(ts.createProgram([file], { noLib: true, types: [] }), [{ name: 'p', file }]);
  return compareApi(accepted, new Map(Object.entries({ [NAMES]: names.join('\n'), 'p.api.md': declarations })), { accept });
}

beforeEach(() => {
  rmSync(accepted, { recursive: true, force: true });
  check(released, true);
});

it.each([
  ['value p placed', 'export declare function placed', 'export declare function atLayer'],
  ['member p Client.command', 'command(name: string): void;', ''],
  ['member p Client.close', ' extends Base', ''],
  ['member p Failure.is', 'static is', 'static has'],
  ["word p Part 'work'", "'work'", "'job-stream'"],
  ['value p Failure', 'declare class Failure { static', 'interface Failure {'],
])('refuses the loss of %s, also when asked to accept', (name, before, after) => {
  for (const accept of [false, true, false]) expect(check(released.replace(before, after), accept)).toContain(`gone: ${name}`);
});

it.each([
  ['an addition', `${released}\nexport declare function added(): void;`, '  + value p added'],
  ['another signature', released.replace('placed()', 'placed(layer: string)'), '  - export declare function placed(): void;'],
])('shows %s until it is accepted', (_, changed, line) => {
  expect(check(released, false)).toEqual([]);
  expect(check(changed, false)).toContain(line);
  expect([check(changed, true), check(changed, false)]).toEqual([[], []]);
});
