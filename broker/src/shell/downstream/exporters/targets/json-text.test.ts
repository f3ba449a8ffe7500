/** Tests the changes of JSON text against the parser. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { withoutRepeatedNames } from './json-text.ts';

test('the last member of a name stays, and numbers keep their digits', () => {
  const json = '{"key":9007199254740993123,"a":{"id":1,"\\u0069d":1.50,"__proto__":"x\\"1"},"n":[-1e999999,true,null]}';
  expect(withoutRepeatedNames(json)).toBe('{"key":9007199254740993123,"a":{"id":1.50,"__proto__":"x\\"1"},"n":[-1e999999,true,null]}');
});

test('JSON without repeated names stays as it is', async () => {
  await fc.assert(fc.property(fc.json(), (json) => withoutRepeatedNames(json) === json));
});
