/** What this build stores and sends, against the last release; and the check itself, with planted changes. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { enumValue, type Field, int, list, shape, since, text } from '../../broker/src/core/protocol/field.ts';
import { valueType } from '../../broker/src/core/protocol/value-type.ts';
import { type Declarations, declarationsIn, schemaOf, schemaProblems } from './record-schema.ts';
import { releases, SCHEMA_FILE } from './releases.ts';

test('all that is new since the last release names a feature level, and nothing of it has changed', async () => {
  const build = await declarationsIn(fileURLToPath(new URL('../..', import.meta.url)), 'src');
  // A file that has moved would otherwise leave a part unchecked.
  expect(Object.entries(build).filter(([, part]) => part === undefined)).toEqual([]);
  expect(schemaProblems(JSON.parse(readFileSync(SCHEMA_FILE, 'utf8')), releases.at(-1)?.level ?? 0, build)).toEqual([]);
});

const FIELDS = { kind: enumValue(['PLAIN'], 'PLAIN'), parts: list(shape({ name: text() })), count: int(1) };

type Order = Partial<Parameters<typeof valueType<Record<string, number>, Record<string, Field<unknown>>>>[0]>;

function build(order: Order = {}, others: Partial<Declarations> = {}): Declarations {
  const ORDER = valueType({ number: 1, intents: { PLACE: 0 }, fields: FIELDS, ...order });
  return { level: 2, tables: { orders: 1 }, formats: { LOG_FORMAT: 1 }, ...others, valueTypes: { ORDER, ...others.valueTypes } };
}

const withFields = (fields: Record<string, Field<unknown>>): Declarations => build({ fields: { ...FIELDS, ...fields } });
const refund = (level: number) => ({ valueTypes: { REFUND: valueType({ number: 2, level, intents: {}, fields: {} }) } });
const problemsOf = (changed: Declarations) => schemaProblems(schemaOf(build({}, { level: 1 })), 1, changed);

test.each([
  ['REFUND is new', build({}, refund(1))],
  ['ORDER SPLIT is new', build({ intents: { PLACE: 0, SPLIT: 1 } })],
  ['ORDER.note is new', withFields({ note: text() })],
  ['ORDER.note is new', withFields({ note: since(1, text()) })],
  ['ORDER.note is of level 3', withFields({ note: since(3, text()) })],
  ['ORDER.parts.size is new', withFields({ parts: list(shape({ name: text(), size: int() })) })],
  ['ORDER.kind EXPRESS is new', withFields({ kind: enumValue(['PLAIN', 'EXPRESS'], 'PLAIN') })],
  ["ORDER.kind PLAIN was '0' and is '1'", withFields({ kind: enumValue(['EXPRESS', 'PLAIN'], 'PLAIN', { EXPRESS: 2 }) })],
  ["ORDER.count was '2 int = 1' and is '2 int = 5'", withFields({ count: int(5) })],
  ["ORDER.count was '2 int = 1' and is '2 text = 1'", withFields({ count: text('1') })],
  ['ORDER.count is gone', build({ fields: { kind: FIELDS.kind, parts: FIELDS.parts } })],
  ["ORDER PLACE was '0' and is '1'", build({ intents: { PLACE: 1 } })],
  ["ORDER was '1' and is '2'", build({ number: 2 })],
  ['table refunds is new', build({}, { level: 1, tables: { orders: 1, refunds: 2 } })],
  ["LOG_FORMAT was '1' and is '2'", build({}, { formats: { LOG_FORMAT: 2 } })],
  ['store format 5 is new', build({}, { storeFormats: [{ level: 1, format: 5 }] })],
  ['history upgrade 1 is new', build({}, { historyUpgrades: [{ level: 1, script: 'DROP TABLE job' }] })],
  ['function vat is new', build({}, { functions: ['vat', 'net'], functionLevels: { net: 2 } })],
  ['request refund is new', build({}, { requests: { refund: { level: 1 } } })],
])('a planted change is found: %s', (problem, changed) => {
  expect(problemsOf(changed)).toEqual([expect.stringContaining(problem)]);
});

test('additions at the next level are accepted', () => {
  const fields = { ...FIELDS, kind: enumValue(['PLAIN', 'EXPRESS'], 'PLAIN', { EXPRESS: 2 }), note: since(2, shape({ text: text() })) };
  expect(problemsOf(build({ intents: { PLACE: 0, SPLIT: 1 }, intentLevels: { SPLIT: 2 }, fields }, refund(2)))).toEqual([]);
});
