/** Whose rate a command spends, and how long its caller is told to wait. */
import { expect, test } from 'vitest';
import { type Operation, operations } from '../operations/operations.ts';
import { type AccessRule, Caller } from './caller.ts';
import { CommandRates, type RateRule } from './command-rates.ts';

const RULES: readonly AccessRule[] = [
  { who: ['ada', 'bob'], may: ['operate', 'work'] },
  { who: ['acme-app'], may: ['operate'], tenants: ['acme'] },
];

function gateway(rules: readonly RateRule[]) {
  const time = { ms: 5 };
  const rates = new CommandRates({ nowMs: () => 0, monotonicMs: () => time.ms }, () => rules);
  const send = (name: string, request: object = {}, operation: Operation = operations.createProcessInstance) =>
    rates.spend(new Caller(name, name === 'bob' ? ['staff'] : [], RULES), operation, request);
  /** How many of 100 commands are accepted. */
  const burst = (...args: Parameters<typeof send>): number => Array.from({ length: 100 }, () => send(...args)).filter((one) => !one).length;
  return { time, send, burst };
}

test.each([0.5, 3, 50])('%d commands a second: a burst of one second, then exactly after the time that is named', (commandsPerSecond) => {
  const { time, send, burst } = gateway([{ who: ['*'], commandsPerSecond }]);
  expect(burst('ada')).toBe(Math.max(1, commandsPerSecond));
  const { reason, problem } = send('ada') ?? {};
  const retryAfterMs = reason?.name === 'RATE_LIMITED' ? reason.retryAfterMs : 0;
  expect([retryAfterMs, problem]).toEqual([Math.ceil(1000 / commandsPerSecond), expect.stringContaining(`retry after ${retryAfterMs} ms`)]);
  time.ms += retryAfterMs - 1;
  expect(burst('ada')).toBe(0);
  time.ms += 1;
  expect(burst('ada')).toBe(1);
});

test('each caller has the first rate that is about them', () => {
  const { burst } = gateway([
    { who: ['group:staff'], commandsPerSecond: 20 },
    { who: ['*'], commandsPerSecond: 5 },
  ]);
  expect([burst('ada'), burst('bob'), burst('acme-app')]).toEqual([5, 20, 5]);
});

test('callers share the rate of a tenant, and a refusal spends nothing of their own', () => {
  const { burst } = gateway([
    { tenants: ['acme'], commandsPerSecond: 4 },
    { who: ['*'], commandsPerSecond: 10 },
  ]);
  expect([burst('ada', { instance: { tenantId: 'acme' } }), burst('bob', { tenantId: 'acme' })]).toEqual([4, 0]);
  expect([burst('acme-app', {}, operations.setVariables), burst('ada', { tenantId: '' })]).toEqual([0, 6]);
});

test('nobody spends the rate of a tenant that they may not use', () => {
  const { burst } = gateway([{ tenants: ['*'], commandsPerSecond: 4 }]);
  burst('acme-app', { tenantId: 'other' });
  burst('stranger', { tenantId: 'other' });
  expect(burst('ada', { tenantId: 'other' })).toBe(4);
});

test.each([operations.completeJob, operations.updateJobTimeout, operations.cancelProcessInstance])(
  '$name is never refused',
  (operation) => {
    expect(gateway([{ who: ['*'], commandsPerSecond: 1 }]).burst('ada', {}, operation)).toBe(100);
  },
);
