/** What a worker logs of jobs that fail: enough to find the bug, and a limited number of lines. */
import { expect, test, vi } from 'vitest';
import { BpmnError, NonRetryable } from '../job/errors.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { consoleLogger, type Logger, silentLogger } from './log.ts';

function failing(thrown: () => unknown, options: { readonly logFailures?: boolean } = {}) {
  const log = { ...silentLogger, warn: vi.fn<Logger['warn']>(), error: vi.fn<Logger['error']>() };
  const surroundings = setUpWorker({}, { log, leakDetection: false, ...options });
  const running = surroundings
    .declare()
    .task('charge-card', () => {
      throw thrown();
    })
    .run();
  return { ...surroundings, running, log };
}

test('a failure is told with type, instance, retries left, next try and the error; an incident as an error', async () => {
  const errors = [new TypeError('no items'), new NonRetryable('card expired')];
  const { timing, gateway, running, log } = failing(() => errors.shift());
  const key = gateway.add('charge-card');
  await timing.settle();
  expect(log.warn).toHaveBeenCalledExactlyOnceWith('job failed', {
    code: 'worker-job-failed',
    type: 'charge-card',
    jobKey: key,
    processInstanceKey: '1',
    processId: 'process',
    elementId: 'task',
    cluster: 'default',
    retriesLeft: 2,
    nextTryInMs: 10_000,
    error: expect.any(TypeError),
  });
  await timing.advance(11_000);
  expect(log.error).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(/incident/), expect.objectContaining({ retriesLeft: 0 }));
  await closed(running.drain(), timing);
});

test('ten a minute for each type; the next line counts the others', async () => {
  const { timing, gateway, running, log } = failing(() => new Error('down'));
  for (let count = 0; count < 25; count += 1) gateway.add('charge-card');
  await timing.advance(5_000);
  expect(log.warn).toHaveBeenCalledTimes(10);
  await timing.advance(60_000);
  gateway.add('charge-card');
  await timing.settle();
  const lines = log.warn.mock.calls.map(([, fields]) => fields?.['failuresNotShown']);
  expect(lines.slice(0, 10)).toEqual(Array.from({ length: 10 }, () => undefined));
  expect(lines[10]).toBeGreaterThanOrEqual(15);
  await closed(running.drain(), timing);
});

test('BPMN errors are no failures, and failures can be left out', async () => {
  for (const { timing, gateway, running, log } of [
    failing(() => new BpmnError('CARD_REFUSED')),
    failing(() => new Error('down'), { logFailures: false }),
  ]) {
    gateway.add('charge-card');
    await timing.settle();
    expect(gateway.commands).toHaveLength(1);
    expect(log.warn).not.toHaveBeenCalled();
    await closed(running.drain(), timing);
  }
});

test('the default logger writes the stack: JSON for programs, text for a terminal', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const wasTerminal = process.stderr.isTTY;
  try {
    const error = new TypeError('no items', { cause: new Error('deeper') });
    process.stderr.isTTY = false;
    consoleLogger.warn('job failed', { type: 'charge-card', key: 1n, error });
    expect(JSON.parse(String(warn.mock.calls[0]?.[0]))).toMatchObject({
      level: 'warn',
      message: 'job failed',
      key: '1',
      error: {
        name: 'TypeError',
        message: 'no items',
        stack: expect.stringContaining('failure-log.test.ts'),
        cause: { message: 'deeper' },
      },
    });
    process.stderr.isTTY = true;
    consoleLogger.warn('job failed', { type: 'charge-card', key: 1n, error });
    const text = String(warn.mock.calls[1]?.[0]);
    expect(text).toMatch(/^warn: job failed \(type=charge-card, key=1n\)\nTypeError: no items\n {4}at .*failure-log\.test\.ts/);
    expect(text).toContain('deeper');
  } finally {
    warn.mockRestore();
    process.stderr.isTTY = wasTerminal;
  }
});

test('an error that refers to itself is written as text, and the other fields as they are', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const wasTerminal = process.stderr.isTTY;
  try {
    process.stderr.isTTY = false;
    const response: { request?: object } = {};
    response.request = { response };
    consoleLogger.warn('job failed', { type: 'charge-card', error: Object.assign(new Error('no answer'), { response }) });
    expect(JSON.parse(String(warn.mock.calls[0]?.[0]))).toMatchObject({
      type: 'charge-card',
      error: expect.stringContaining('no answer'),
    });
  } finally {
    warn.mockRestore();
    process.stderr.isTTY = wasTerminal;
  }
});
