/** Each place in TypeScript that reads a duration from text, with the shared cases. */
import { defineProcess } from '@millrace/bpmn';
import { parseDuration } from '@millrace/client';
import { expect, test } from 'vitest';
import { parsePeriod } from '../../../broker/src/core/model/time/period.ts';
import { readKeep, sharedKeep } from '../../../broker/src/shell/downstream/read-model/keep.ts';
import { parseDurationMs } from '../../../broker/src/shell/platform/duration.ts';
import { durationSettingMs } from '../../../packages/agent/src/camunda-settings.ts';
import { parseRate } from '../../../workers/src/flow-control/token-bucket.ts';
import { durationMs } from '../../../workers/src/time/duration.ts';
import { invalid, valid } from './cases.ts';

const readers: Record<string, (text: string) => number | undefined> = {
  client: parseDuration,
  worker: durationMs,
  agent: (text) => durationSettingMs('timeout', text),
};

test.each(Object.entries(readers))('the %s reads the shared cases', (_name, read) => {
  for (const [text, ms] of valid) expect(read(text), text).toBe(ms);
  for (const text of invalid) expect(() => read(text), text).toThrow('a duration');
});

test('the agent takes an empty time part, as released', () => {
  expect(durationSettingMs('timeout', 'P1DT')).toBe(86_400_000);
});

test('the period of a rate is a duration, or a unit alone', () => {
  for (const [text, perMs] of [...valid.filter(([, ms]) => ms > 0), ['h', 3_600_000]])
    expect(parseRate(`5/${text} per tenant`)).toEqual({ jobs: 5, perMs, perTenant: true });
});

test("the broker's settings read the shared cases from a second on", () => {
  for (const [text, ms] of valid) expect(parseDurationMs(text), text).toBe(ms > 0 && ms < 1_000 ? undefined : ms);
  for (const text of invalid) expect(parseDurationMs(text), text).toBeUndefined();
});

test('a retention reads the shared cases from an hour on, and reaches the brokers of a machine unchanged', () => {
  for (const [text, keepMs] of valid.filter(([, ms]) => ms >= 3_600_000)) {
    expect(readKeep(`${text},1GB`)?.keepMs, text).toBe(keepMs);
    expect(readKeep(sharedKeep({ keepMs, keepBytes: 2 ** 30 }, 2))?.keepMs, text).toBe(keepMs);
  }
});

async function timerOf(duration: string): Promise<string> {
  const process = defineProcess('p', {}, (flow) => flow.timer('wait', { duration: duration as never }).end('done'));
  return /timeDuration[^>]*>([^<]*)/.exec(await process.toXml())?.[1] ?? '';
}

test('the builder writes the shared cases as timers that the engine reads', async () => {
  for (const [text, ms] of valid) {
    const period = parsePeriod(await timerOf(text));
    expect(period && period.days * 86_400_000 + period.timeMs, text).toBe(ms);
  }
  // ISO 8601 is left to the broker, because a timer may have months.
  for (const text of invalid.filter((one) => !one.startsWith('P'))) await expect(timerOf(text), text).rejects.toThrow('the duration');
});

test.each([
  ['1w', 'P7D'],
  ['1 day', 'P1D'],
  ['1d1h', 'P1DT3600S'],
  ['24 hours', 'PT86400S'],
  ['1.5d', 'PT129600S'],
])('the builder counts only whole days by the calendar: %s is %s', async (text, iso) => {
  expect(await timerOf(text)).toBe(iso);
});
