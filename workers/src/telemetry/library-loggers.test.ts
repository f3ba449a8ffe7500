/** A failure reaches the real loggers of pino and winston with its error and its fields. */
import { Writable } from 'node:stream';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import winston from 'winston';
import type { WorkerOptions } from '../options.ts';
import { setUpWorker } from '../testing/worker-setup.ts';

async function linesOf(loggerFor: (stream: Writable) => NonNullable<WorkerOptions['log']>): Promise<readonly object[]> {
  const lines: Record<string, unknown>[] = [];
  const stream = new Writable({
    write(line: Buffer, _encoding, done) {
      lines.push(JSON.parse(line.toString()));
      done();
    },
  });
  const { timing, gateway, declare } = setUpWorker({}, { log: loggerFor(stream), sendLogs: false });
  const running = declare()
    .task('mail', (_job, ctx) => {
      ctx.log.warn('at 90%d of the quota', { to: 'ada' });
      throw Object.assign(new Error('mailbox is full', { cause: new Error('552') }), { code: 'EFULL' });
    })
    .run();
  gateway.add('mail');
  await timing.advance(100);
  await Promise.all([running.drain({ deadline: 0 }), timing.advance(60_000)]);
  const ofJob = (): readonly object[] => lines.filter((line) => 'jobKey' in line).slice(0, 2);
  await expect.poll(ofJob, { timeout: 30_000 }).toHaveLength(2);
  return ofJob();
}

const fields = { service: 'shop', type: 'mail', code: 'worker-job-failed' };
const error = { code: 'EFULL', stack: expect.stringContaining('mailbox is full') };

test('pino gets the fields first, and the error as err', async () => {
  expect(await linesOf((stream) => pino(stream).child({ service: 'shop' }))).toMatchObject([
    { msg: 'at 90%d of the quota', to: 'ada' },
    { msg: 'job failed', ...fields, err: error },
  ]);
});

test('winston gets the error with its stack and its cause', async () => {
  const loggerFor = (stream: Writable) => winston.createLogger({ transports: new winston.transports.Stream({ stream }) });
  expect(await linesOf((stream) => loggerFor(stream).child({ service: 'shop' }))).toMatchObject([
    { message: 'at 90%d of the quota', to: 'ada' },
    { message: 'job failed', ...fields, error: { ...error, cause: { message: '552' } } },
  ]);
});
