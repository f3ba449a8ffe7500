/** The retry table of job commands, status by status. */
import { expect, test } from 'vitest';
import { ClusterHealth } from '../connection/cluster-health.ts';
import { classifyError } from '../connection/error-class.ts';
import { GatewayError, type JobCommand, type JobGateway, type Status } from '../connection/gateway.ts';
import { type Outcome, outcome } from '../job/outcome.ts';
import { testJob } from '../testing/run-handler.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { type ReportContext, report, type Settled } from './report.ts';

/** A status, or a call that reached no gateway. */
type Scripted = Status | 'unreached' | undefined;

interface Surroundings extends Omit<ReportContext, 'cluster'> {
  readonly cluster: Pick<JobGateway, 'sendCommand'> & Pick<ReportContext['cluster'], 'health'>;
}

function reportTo(end: Outcome, surroundings: Surroundings): Promise<Settled> {
  const { health, sendCommand } = surroundings.cluster;
  const cluster: ReportContext['cluster'] = {
    health,
    sendCommand: (key, command, limits, waiter) =>
      void sendCommand(key, command, limits).then(
        () => waiter.resolve(),
        (error: unknown) => waiter.reject(error),
      ),
  };
  return new Promise((resolve) => report(testJob(), end, { ...surroundings, cluster }, resolve));
}

async function reported(statuses: readonly Scripted[], message = 'scripted', end: Outcome = outcome.complete({ a: 1 })) {
  const timing = createVirtualTiming();
  const beganAtMs = timing.now();
  let tookMs = 0;
  const commands: JobCommand[] = [];
  const settled = reportTo(end, {
    timing,
    deadlineMs: timing.now() + 60_000,
    stop: new AbortController().signal,
    failure: {},
    onFailure: () => {},
    cluster: {
      async sendCommand(_key, command) {
        const status = statuses[Math.min(commands.length, statuses.length - 1)];
        commands.push(command);
        if (status === 'unreached') throw new GatewayError('UNAVAILABLE', message, { isUnreached: true });
        if (status) throw new GatewayError(status, message);
      },
      health: new ClusterHealth(timing),
    },
  });
  void settled.then(() => {
    tookMs = timing.now() - beganAtMs;
  });
  await timing.advance(120_000);
  return { settled: await settled, commands, kinds: commands.map(({ kind }) => kind), tookMs };
}

test('what was not written, or perhaps was, is sent again', async () => {
  for (const status of [
    'RESOURCE_EXHAUSTED',
    'UNAUTHENTICATED',
    'UNAVAILABLE',
    'DEADLINE_EXCEEDED',
    'ABORTED',
    'INTERNAL',
    'UNKNOWN',
    'CANCELLED',
  ] as const) {
    expect(await reported([status, status, undefined])).toMatchObject({
      settled: { kind: 'completed', attempts: 3 },
      kinds: ['complete', 'complete', 'complete'],
    });
  }
});

test('it is unknown when the lease has ended, not before, for until then the broker counts the job as ours', async () => {
  const { settled, kinds, tookMs } = await reported(['UNAVAILABLE']);
  expect(settled.kind).toBe('unknown');
  expect(tookMs).toBe(60_000);
  expect(kinds.length).toBeGreaterThan(12);
  expect(kinds.length).toBeLessThan(30);
});

test('NOT_FOUND ends it, and says whether an attempt before may have been the cause', async () => {
  expect(await reported(['NOT_FOUND'])).toMatchObject({ settled: { kind: 'gone', ambiguous: false }, kinds: ['complete'] });
  expect(await reported(['RESOURCE_EXHAUSTED', 'NOT_FOUND'])).toMatchObject({ settled: { kind: 'gone', ambiguous: false } });
  expect(await reported(['UNAVAILABLE', 'NOT_FOUND'])).toMatchObject({ settled: { kind: 'gone', ambiguous: true } });
});

test('a command that never left cannot be the cause', async () => {
  expect(await reported(['unreached', 'NOT_FOUND'])).toMatchObject({ settled: { kind: 'gone', attempts: 2, ambiguous: false } });
  expect(await reported(['UNAVAILABLE', 'unreached', 'NOT_FOUND'])).toMatchObject({ settled: { kind: 'gone', ambiguous: true } });
});

test('while no gateway is reached, a report is tried at least once a second', async () => {
  const { settled, kinds } = await reported(['unreached']);
  expect(settled.kind).toBe('unknown');
  expect(kinds.length).toBeGreaterThan(60);
  // Later refusals begin with short waits again.
  const { tookMs } = await reported([...Array<Scripted>(10).fill('unreached'), 'UNAVAILABLE', undefined]);
  expect(tookMs).toBeLessThan(9_000);
});

test('reports that reached no gateway are repeated as soon as any call or stream works', async () => {
  const timing = createVirtualTiming();
  const health = new ClusterHealth(timing);
  let isUp = false;
  const settled: Settled[] = [];
  const context: Surroundings = {
    timing,
    deadlineMs: timing.now() + 60_000,
    stop: new AbortController().signal,
    failure: {},
    onFailure: () => {},
    cluster: {
      async sendCommand() {
        if (!isUp) throw new GatewayError('UNAVAILABLE', 'no connection', { isUnreached: true });
      },
      health,
    },
  };
  for (let count = 0; count < 3; count += 1) void reportTo(outcome.complete(), context).then((end) => settled.push(end));
  await timing.advance(10_000);
  isUp = true;
  expect(settled).toEqual([]);
  // The source of jobs waits, too.
  health.failed('UNAVAILABLE', 'no connection', true);
  const acquired = health.acquire(context.stop);
  health.reached();
  await timing.settle();
  expect(health.state).toBe('up');
  expect(await acquired).toBe(true);
  expect(settled.map(({ kind }) => kind)).toEqual(['completed', 'completed', 'completed']);
});

test('a job that is gone shows that the gateway answers again', async () => {
  const timing = createVirtualTiming();
  const health = new ClusterHealth(timing);
  health.failed('UNAVAILABLE', 'no connection', true);
  const gone = async () => {
    throw new GatewayError('NOT_FOUND', 'no such job');
  };
  const context = { timing, deadlineMs: timing.now() + 60_000, stop: new AbortController().signal, failure: {}, onFailure() {} };
  expect(await reportTo(outcome.complete(), { ...context, cluster: { sendCommand: gone, health } })).toMatchObject({
    kind: 'gone',
  });
  expect(health.state).toBe('up');
});

test('a command that will never be taken becomes a failure without retries', async () => {
  for (const status of ['INVALID_ARGUMENT', 'FAILED_PRECONDITION', 'PERMISSION_DENIED', 'UNIMPLEMENTED', 'OUT_OF_RANGE'] as const) {
    expect(await reported([status, undefined])).toMatchObject({ settled: { kind: 'failed', attempts: 2 }, kinds: ['complete', 'fail'] });
  }
  expect(await reported(['RESOURCE_EXHAUSTED', undefined], 'Sent message larger than max (9 vs. 4)')).toMatchObject({
    kinds: ['complete', 'fail'],
  });
});

test('a failure whose variables are refused is reported without them, with the same retries', async () => {
  const refusal = 'gRPC message exceeds maximum size 4194304: 5000019';
  const failure = outcome.fail('no stock', { retries: 2, backoff: '5s', variables: { a: 1 } });
  const { settled, commands } = await reported(['RESOURCE_EXHAUSTED', undefined], refusal, failure);
  expect(settled).toMatchObject({ kind: 'failed', attempts: 2 });
  expect(commands[1]).toMatchObject({ kind: 'fail', retries: 2, backoffMs: 5_000, variables: undefined });
  expect(commands[1]).toHaveProperty(
    'message',
    expect.stringMatching(/4194304: 5000019\. This failure has none of its variables: no stock/),
  );
  expect(await reported(['INVALID_ARGUMENT'], 'no', outcome.fail('no stock'))).toMatchObject({
    settled: { kind: 'refused' },
    kinds: ['fail'],
  });
});

test('a huge message is cut to what the broker keeps', async () => {
  const text = 'x'.repeat(5_000_000);
  for (const end of [outcome.fail(text), outcome.error('CODE', text)]) {
    const { commands } = await reported([undefined], '', end);
    const [message = ''] = commands.map((command) => ('message' in command ? command.message : ''));
    expect(message).toHaveLength(10_000);
    expect(message).toMatch(/x\.\.\. \(cut: it has 5000000 characters\)$/);
  }
});

test('every status has a class', () => {
  expect(classifyError('RESOURCE_EXHAUSTED', 'busy')).toBe('retry-unwritten');
  expect(classifyError('RESOURCE_EXHAUSTED', 'gRPC message exceeds maximum size 4194304: 5')).toBe('refused');
});
