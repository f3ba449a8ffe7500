/** Tests the lookup by value type and intent. */
import { expect, test } from 'vitest';
import { compileLookup } from './compile-lookup.ts';

const lookup = compileLookup({ JOB: { CREATED: 1, COMPLETED: 2 }, EMPTY: {}, TIMER: { CREATED: 3, TRIGGERED: 4 } });

test('an entry is found by both names', () => {
  expect([lookup('JOB', 'CREATED'), lookup('JOB', 'COMPLETED'), lookup('TIMER', 'CREATED')]).toEqual([1, 2, 3]);
});

test('an intent of the next value type is not found, nor is an unknown name', () => {
  const found = [lookup('JOB', 'TRIGGERED'), lookup('EMPTY', 'CREATED'), lookup('FORM', 'CREATED'), lookup('JOB', 'constructor')];
  expect(found).toEqual([undefined, undefined, undefined, undefined]);
});
