/** The search for sealed values, while others remove what it has listed. */
import { type ErrorCode, MillraceError } from '@millrace/client';
import { expect, test } from 'vitest';
import { holdersOf } from './sealed-values.ts';

function firstHolder(code: ErrorCode): Promise<unknown> {
  const get = () => Promise.reject(new MillraceError(code, 'no'));
  const listing = (...items: readonly object[]) => ({ get, search: () => ({ pages: () => [{ items }] }) });
  const client = {
    variables: listing({ value: '{', isTruncated: true }),
    journalEntries: listing({ processInstanceKey: '1' }),
    instances: listing(),
    messages: listing(),
    schedules: { get, list: async () => ({ schedules: [{ id: 'a' }], gaps: [] }) },
  };
  return holdersOf(client as never).next();
}

test('what is gone holds nothing, but what cannot be read fails the search', async () => {
  expect(await firstHolder('NOT_FOUND')).toEqual({ done: true });
  await expect(firstHolder('UNAVAILABLE')).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});
