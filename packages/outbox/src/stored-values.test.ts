/** The warning of a row whose object a sweep cannot see. */
import { expect, test, vi } from 'vitest';
import { outbox } from './outbox.ts';

test('a row that refers to an object causes one warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const rows = outbox({ query: () => Promise.resolve({ rows: [] }) }, { requireTransaction: false });
  const object = 'ab'.repeat(16);
  await rows.enqueue('scan', { object });
  await rows.enqueue('scan', { iban: { 'millrace:codec': { v: 1, data: 'AAEC' } } });
  expect(warn).not.toHaveBeenCalled();
  for (const type of ['scan', 'print']) await rows.enqueue(type, { pdf: { 'millrace:codec': { v: 1, object } } });
  expect(warn.mock.calls).toEqual([[expect.stringContaining('sweep'), { code: 'MILLRACE_OUTBOX_STORED_VALUE' }]]);
});
