/** Which variables a task fetches, and when they are parsed. */
import { inspect } from 'node:util';
import * as api from '@opentelemetry/api';
import { describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { z as z3 } from 'zod/v3';
import { crashBarrier } from '../interceptors/crash-barrier.ts';
import { timeOut } from '../interceptors/time-out.ts';
import { tracing } from '../interceptors/tracing.ts';
import type { TaskOptions } from '../task.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import type { Job } from './job.ts';

describe('fetched variables', () => {
  const order = z.object({ id: z.number(), note: z.string().optional() });
  const order3 = z3.object({ id: z3.number() });

  async function start(options: TaskOptions<unknown, object>) {
    const { timing, gateway, declare } = setUpWorker();
    const poll = vi.spyOn(gateway, 'poll');
    const running = declare()
      .task('work', options, () => undefined)
      .run();
    await timing.advance(10);
    return { timing, running, fetched: () => poll.mock.lastCall?.[0].fetch };
  }

  test.each<[string, TaskOptions<unknown, object>, readonly string[]]>([
    ['an object of Zod 4', { input: order }, ['id', 'note']],
    ['an object of Zod 3', { input: order3 }, ['id']],
    ['an interceptor inside the schema', { input: order, use: [timeOut({ limit: '1s' })] }, ['id', 'note']],
    ['a list', { input: order, fetch: ['id', '_trace'] }, ['id', '_trace']],
    ['tracing', { input: order, fetch: 'from-schema', use: [tracing({ api })] }, ['id', 'note', '_trace']],
    ['an empty list', { input: order, fetch: [] }, []],
    ['an interceptor outside the schema', { input: order, use: [crashBarrier()] }, []],
    ['a loose object', { input: order.loose() }, []],
    ['a strict object', { input: order.strict() }, []],
    ['a preprocessed object', { input: z.preprocess((all) => all, order) }, []],
    ['a loose object of Zod 3', { input: order3.passthrough() }, []],
    ['a strict object of Zod 3', { input: order3.strict() }, []],
    ['a catch-all of Zod 3', { input: order3.catchall(z3.string()) }, []],
    ['no schema', {}, []],
  ])('with %s', async (_name, options, names) => {
    const { timing, running, fetched } = await start(options);
    expect(fetched()).toEqual(names);
    await closed(running.drain(), timing);
  });

  test('a strict schema accepts the variable of a trace, and no other', async () => {
    const { timing, gateway, declare } = setUpWorker();
    for (const variablesJson of ['{"n":1,"_trace":{}}', '{"n":1,"_trace":{},"other":1}']) gateway.add('work', { variablesJson });
    const running = declare()
      .task('work', { input: z.strictObject({ n: z.number() }) }, () => undefined)
      .run();
    await timing.advance(10);
    await closed(running.drain(), timing);
    expect(gateway.commands.map(({ command }) => command.kind).sort()).toEqual(['complete', 'fail']);
  });

  test('a subscriber of jobs$ gets all of them', async () => {
    const { timing, running, fetched } = await start({ input: order });
    running.jobs$.subscribe();
    await timing.advance(1_000);
    expect(fetched()).toEqual([]);
    await closed(running.drain(), timing);
  });
});

describe('long variables', () => {
  const variables = { id: 7, text: 'x'.repeat(2_000) };

  async function handle(variablesJson: string, handler: (job: Job) => object | undefined) {
    const { timing, gateway, declare } = setUpWorker();
    gateway.add('work', { variablesJson });
    const running = declare().task('work', handler).run();
    await timing.advance(10);
    await closed(running.drain(), timing);
    return gateway.commands.map(({ command }) => command);
  }

  test('are a member like any other', async () => {
    const commands = await handle(JSON.stringify(variables), (job) => {
      const seen = {
        shown: /id: 7/.test(inspect(job)),
        copied: structuredClone({ ...job }).variables,
        same: job.variables === job.variables,
      };
      Object.assign(job, { variables: { id: 8 } });
      return { ...seen, assigned: job.variables };
    });
    expect(commands).toMatchObject([{ kind: 'complete', variables: { shown: true, copied: variables, same: true, assigned: { id: 8 } } }]);
  });

  test('are parsed when they are read, and fail the job without retries if they are no JSON', async () => {
    const broken = `{"text":${variables.text}}`;
    expect(await handle(broken, () => undefined)).toMatchObject([{ kind: 'complete' }]);
    expect(await handle(broken, (job) => job.variables)).toMatchObject([
      { kind: 'fail', retries: 0, message: expect.stringContaining('Expected the variables to be JSON') },
    ]);
  });
});
