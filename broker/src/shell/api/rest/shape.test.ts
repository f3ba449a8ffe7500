/** Bodies are read with every digit, and a wrong one is refused with its place. */
import { expect, test } from 'vitest';
import { date, document, enumValue, flag, integer, key, list, object, optional, text } from './shape.ts';

const body = object({
  name: text,
  key: optional(key),
  variables: optional(document),
  items: optional(list(object({ id: text, count: optional(integer) }))),
  state: optional(enumValue(['ACTIVE', 'COMPLETED'])),
  isOpen: optional(flag),
  since: optional(date),
});

const problemOf = (given: string): string => {
  try {
    body.read(given, '');
    return 'none';
  } catch (error) {
    return (error as Error).message;
  }
};

test('variables stay as they were sent, and keys become numbers of 64 bits', () => {
  const read = body.read('{"name":"a","key":"9007199254740993","variables":{"id":12345678901234567890,"price":1.10}}', '');
  expect(read).toMatchObject({ key: 9007199254740993n, variables: '{"id":12345678901234567890,"price":1.10}' });
});

test('null means that a member is absent, and enum values have any case', () => {
  expect(body.read('{"name":"a","key":null,"state":"active"}', '')).toMatchObject({ name: 'a', key: undefined, state: 'ACTIVE' });
});

test.each(['ACTIVE', 'skip', 'notStarted'])('the enum value %s is read in any case, and is returned as it is listed', (listed) => {
  for (const given of [listed, listed.toLowerCase(), listed.toUpperCase()])
    expect(enumValue(['other', listed]).read(JSON.stringify(given), 'state')).toBe(listed);
});

test.each([
  ['[]', 'the body is not a JSON object'],
  ['{"name":"a"', 'the body is not a JSON object'],
  ['{"name":"a",}', 'the body is not a JSON object'],
  ['{}', "'name' is missing"],
  ['{"name":1}', "'name' is 1: use a string"],
  ['{"name":"a","nmae":"b"}', "'nmae' is unknown: use name, key"],
  ['{"name":"a","key":7}', "'key' is 7: use a key, as text of digits"],
  ['{"name":"a","items":[{"id":"x"},{"id":"y","count":1.5}]}', "'items[1].count' is 1.5: use a whole number"],
  ['{"name":"a","items":{}}', "'items' is not a list"],
  ['{"name":"a","state":"LOST"}', '\'state\' is "LOST": use one of ACTIVE, COMPLETED'],
  ['{"name":"a","since":"yesterday"}', '\'since\' is "yesterday": use a date'],
])('%s is refused', (given, problem) => {
  expect(problemOf(given)).toContain(problem);
});

test('the objects of a list are counted before any is read', () => {
  const items = (count: number): string => JSON.stringify(Array(count).fill({ unknown: 1 }));
  expect(() => list(object({})).read(items(10_001), 'entries')).toThrow("'entries' has 10001 items: send 1 to 10000");
  expect(() => list(object({}), 2).read(items(3), 'items')).toThrow("'items' has 3 items: send 1 to 2");
  expect(list(integer).read(JSON.stringify(Array(10_001).fill(1)), 'keys')).toHaveLength(10_001);
});

test('a date exists in the calendar, and does not depend on the zone of the broker', () => {
  const isTaken = (since: string): boolean => problemOf(JSON.stringify({ name: 'a', since })) === 'none';
  const good = ['2028-02-29', '2027-01-31T23:30:00.123456-08:00', '2027-03-01T00:30+0100', '2027-01-01T00:00:00Z'];
  const bad = ['2027-02-29', '2027-04-31T00:00:00Z', '2027-01-01T02:00', '01/02/2027', '1', '2027-01-01T25:00Z'];
  expect([...good, ...bad].filter(isTaken)).toEqual(good);
});

test('half of a surrogate pair in a string is read as gRPC would carry it', () => {
  expect(text.read('"k\\ud83d \\ud83d\\ude00"', 'correlationKey')).toBe('k\ufffd \u{1f600}');
});
