/** The command and the HTTP APIs of a real broker, with the shared cases. */
import { runCommand } from '@millrace/broker/commands';
import { type InProcessBroker, startInProcessBroker } from '@millrace/broker/in-process';
import { type Client, createClient } from '@millrace/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { invalid, valid } from './cases.ts';

let broker: InProcessBroker;
let client: Client;
beforeAll(async () => {
  broker = await startInProcessBroker({ history: true });
  client = createClient({ address: broker.address });
}, 120_000);
afterAll(async () => {
  await client.close();
  await broker.stop();
});

function post(address: string, path: string, body: object): Promise<Response> {
  return fetch(`http://${address}${path}`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
}

test('the command reads the shared cases', async () => {
  const set = (every: string) =>
    runCommand(
      { name: 'schedule', arguments: ['set', 'report'], options: { job: 'report', every } },
      { addresses: [broker.address], env: {} },
    );
  for (const [text, ms] of valid.filter(([, one]) => one >= 1_000)) {
    expect(await set(text), text).toMatchObject({ succeeded: true });
    expect((await client.schedules.get('report')).every, text).toBe(ms);
  }
  for (const text of invalid) expect((await set(text)).text, text).toContain('a duration');
  await client.schedules.remove('report');
});

test("the rate of a job type's limit takes a duration as its period", async () => {
  await client.setJobLimit({ type: 'mail', rate: '5/1h30m' as never });
  expect((await client.listJobLimits()).limits).toMatchObject([{ rate: '5/90m' }]);
});

test('the resolution of statistics reads the shared cases', async () => {
  const filter = { from: '2026-01-01T00:00:00Z', to: '2026-01-01T01:00:00Z', jobType: 'mail' };
  const ask = async (resolution: string) =>
    (await post(broker.restAddress, '/v2/jobs/statistics/time-series', { filter: { ...filter, resolution } })).status;
  for (const [text] of valid.filter(([, ms]) => ms > 0 && ms % 60_000 === 0)) expect(await ask(text), text).toBe(200);
  for (const text of invalid) expect(await ask(text), text).toBe(400);
});

test('the clock advances by the shared cases', async () => {
  let { timeMs } = await client.pinClock({ time: Date.now() + 60_000 });
  for (const [advance, ms] of valid) {
    timeMs += ms;
    const answer = await post(broker.managementAddress, '/clock', { advance });
    expect(await answer.json(), advance).toEqual({ now: new Date(timeMs).toISOString() });
  }
  for (const advance of invalid) expect((await post(broker.managementAddress, '/clock', { advance })).status, advance).toBe(400);
});
