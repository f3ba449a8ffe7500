/** Tests what the command of an enqueue assumes about the contract. */
import { expect, test } from 'vitest';
import { CONFLICTS } from '../../../../core/protocol/gen/bounds.ts';

test('each conflict needs another option than an id, so a request without one may skip the list', () => {
  expect(CONFLICTS.filter((conflict) => conflict.with.every((options: readonly string[]) => options.includes('id')))).toEqual([]);
});
