/** Tests that a gateway below feature level 4 cannot drop the options of a run unnoticed. */
import type { SendToRunRequest } from '@millrace/proto/v1/runs';
import type { SetScheduleRequest } from '@millrace/proto/v1/schedules';
import { expect, test } from 'vitest';
import { createUncheckedApi } from '../../clients/typescript/src/api/create-api.ts';
import type { Transport } from '../../clients/typescript/src/calls/transport.ts';
import { MillraceError } from '../../clients/typescript/src/errors/errors.ts';
import { journalOutcome } from '../../clients/typescript/src/jobs/journal.ts';
import { runCalls } from '../../clients/typescript/src/runs/run-calls.ts';
import { scheduleCalls } from '../../clients/typescript/src/runs/schedule-calls.ts';

test.each([{ onExhausted: 'fail' }, { keep: { failed: 0 } }, { queue: 'library' }] as const)(
  'setting a schedule fails if its answer lacks %j',
  async (options) => {
    const unary = async (_method: unknown, { settings }: SetScheduleRequest) => ({
      schedule: { settings: { jobType: settings?.jobType, jobOptions: { attempts: 20 } } },
    });
    const transport = { unary } as unknown as Transport;
    const schedules = scheduleCalls(transport, createUncheckedApi(transport));
    await expect(schedules.set({ id: 'a', job: 'a', every: '1h', ...options })).rejects.toThrow(`knows ${Object.keys(options).join()}`);
  },
);

test('under the edition, a message has no name that such a gateway reads, and its refusal says the cure', async () => {
  const unary = async (_method: unknown, { name }: SendToRunRequest) => {
    if (name === '') throw new MillraceError('INVALID_ARGUMENT', 'the name of a message must have 1 to 100 characters');
    return { key: 1n, enqueued: true };
  };
  const transport = { unary, edition: 2027 } as unknown as Transport;
  await expect(runCalls(transport, createUncheckedApi(transport)).send('1', 'note')).rejects.toThrow('feature level 5');
});

test('only a call without newer options has a target that such a gateway knows', () => {
  const call = { kind: 'call', name: 'a', occurrence: 1, jobType: 'part', variables: '{}' } as const;
  const { writeJournal } = journalOutcome({ jobKey: '1', leaseToken: 't', entries: [call, { ...call, failWhenExhausted: true }] });
  expect(writeJournal?.entries.map((entry) => entry.call?.jobType)).toEqual(['part', undefined]);
});
