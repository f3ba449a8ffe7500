/** What a search is told that names a wrong field to sort by. */
import { expect, test } from 'vitest';
import { type CollectionName, collections } from '../collections.ts';
import { orderOf } from './order.ts';

test('the refusal lists exactly the fields that a collection can be sorted by', () => {
  for (const collection of Object.keys(collections) as CollectionName[]) {
    const sorted = (field: unknown): object => orderOf(collection, [{ field } as never]);
    const fields = ['wrong', undefined, ...Object.keys(collections[collection])];
    const valid = fields.filter((field) => !('problem' in sorted(field)));
    for (const field of fields.filter((one) => !valid.includes(one)))
      expect(sorted(field)).toMatchObject({ problem: expect.stringMatching(`: use one of ${valid.join(', ')}$`) });
  }
});
