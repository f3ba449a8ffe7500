/**
 * Benchmark of durable steps: `npm run bench steps [-- flags]`. It prints the processor time of one instance, for the broker and
 * for the program that creates it and works on it. `tasks-5` has five tasks, and `steps-5` one task whose handler has five steps.
 *
 * Flags: `--only tasks-5,steps-5,steps-100,steps-1000`, `--units 50000` (tasks or steps in each round), `--in-flight 256`.
 */
import { parseArgs } from 'node:util';
import { createClient } from '@millrace/client';
import { worker } from '@millrace/worker';
import { BenchBroker, printFigures } from './load/bench-broker.ts';
import { straightProcess } from './load/straight-process.ts';

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: 'tasks-5,steps-5,steps-100,steps-1000' },
    units: { type: 'string', default: '50000' },
    'in-flight': { type: 'string', default: '256' },
  },
});
const inFlight = Number(flags['in-flight']);

const broker = await BenchBroker.start();
const client = createClient({ address: broker.process.gateway, deadline: '10m' });
const running = worker({ client, max: inFlight })
  .task('tasks', async () => ({ done: 1 }))
  .task<{ count: number }>('steps', async ({ variables }, ctx) => {
    for (let step = 0; step < variables.count; step++) await ctx.step('work', () => ({ done: 1 }));
    return { done: 1 };
  })
  .run();

for (const shape of flags.only.split(',')) {
  const [, task, digits] = /^(tasks|steps)-(\d+)$/.exec(shape) ?? [];
  if (task === undefined) throw new Error(`Expected tasks-N or steps-N, but got '${shape}'`);
  const count = Number(digits);
  const instances = Math.ceil(Number(flags.units) / count);
  await broker.deploy(`${shape}.bpmn`, straightProcess(shape, Array(task === 'tasks' ? count : 1).fill({ task })));
  const round = async (): Promise<void> => {
    let left = instances;
    const request = { processId: shape, variables: { count }, awaitResult: true, requestTimeout: '10m' } as const;
    const createAll = async (): Promise<void> => {
      while (left-- > 0) await client.createInstance(request);
    };
    await Promise.all(Array.from({ length: inFlight }, createAll));
  };
  // The first round compiles the code.
  await round();
  const [usage, before] = [broker.measure(), process.cpuUsage()];
  await round();
  const { seconds, cpuMicros, waitedShare } = usage();
  const { user, system } = process.cpuUsage(before);
  printFigures({
    shape,
    instancesPerSecond: instances / seconds,
    brokerCpuMicros: cpuMicros / instances,
    programCpuMicros: (user + system) / instances,
    totalCpuMicros: (cpuMicros + user + system) / instances,
    waitedShare,
  });
}
await running.drain();
await client.close();
await broker.stop();
