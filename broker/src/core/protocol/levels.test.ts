/** Which level a record needs, and what an older reader gets. */
import { expect, test } from 'vitest';
import { ByteReader, ByteWriter } from './bytes.ts';
import { enumValue, int, list, map, shape, since, text } from './field.ts';
import { featureLevels } from './levels.ts';
import type { AnyCommand } from './record.ts';
import { valueType } from './value-type.ts';

const part = shape({ name: text(), weight: since(3, int(1)) });
const ORDER = valueType({
  number: 1,
  intents: { PLACE: 0, SPLIT: 1 },
  intentLevels: { SPLIT: 2 },
  fields: {
    kind: enumValue(['PLAIN', 'EXPRESS'], 'PLAIN', { EXPRESS: 2 }),
    parts: list(part),
    spares: map(part),
    notes: since(2, list(text())),
  },
});
const REFUND = valueType({ number: 2, level: 3, intents: { PAY: 0 }, fields: {} });
const levels = featureLevels({ min: 1, max: 3 }, { ORDER, REFUND });

function order(draft: Parameters<typeof ORDER.codec.complete>[0], intent = 'PLACE'): AnyCommand {
  return { valueType: 'ORDER', intent, value: ORDER.codec.complete(draft) } as unknown as AnyCommand;
}

test.each([
  ['the record type REFUND', 3, { valueType: 'REFUND', intent: 'PAY', value: {} } as unknown as AnyCommand],
  ['ORDER SPLIT', 2, order({}, 'SPLIT')],
  ['EXPRESS in ORDER.kind', 2, order({ kind: 'EXPRESS' })],
  ['the field ORDER.notes', 2, order({ notes: ['fragile'] })],
  ['the field ORDER.parts.weight', 3, order({ parts: [part.initial, { name: 'lid', weight: 2 }] })],
  ['the field ORDER.spares.weight', 3, order({ spares: { lid: { name: 'lid', weight: 0 } } })],
])('%s needs level %i', (name, level, command) => {
  expect(levels.above(level - 1, command)).toEqual({ name, level });
  expect(levels.above(level, command)).toBeUndefined();
});

test('new fields with their initial values need no level', () => {
  expect(levels.above(1, order({ notes: [], parts: [{ name: 'lid', weight: 1 }] }))).toBeUndefined();
});

test('an older build reads a nested shape whose new list is empty', () => {
  const newer = shape({ part: shape({ name: text(), tags: since(2, list(text())) }), count: int() });
  const older = shape({ part: shape({ name: text() }), count: int() });
  const out = new ByteWriter();
  newer.write(out, { part: { name: 'lid', tags: [] }, count: 7 });
  expect(older.read(new ByteReader(out.take()))).toEqual({ part: { name: 'lid' }, count: 7 });
});
