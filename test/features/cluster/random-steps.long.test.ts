/**
 * The random handlers of `test/simulation/steps` on the job stream of a real broker, which is killed while their steps run.
 * HANDLERS=n runs n of them, and KILLS=n kills so often.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { silentLogger, worker } from '@millrace/worker';
import { expect, onTestFinished, test } from 'vitest';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { realTiming } from '../../../workers/src/time/timing.ts';
import { type ChildInput, childResult, DurableLeaves, type News } from '../../simulation/steps/durable-leaves.ts';
import { differenceFromOrdinary, drawProgram, interpret, type Outcome } from '../../simulation/steps/program.ts';
import { model } from '../../simulation/steps/sim-fleet.ts';
import { asProcesses } from './as-processes.ts';
import { startCluster } from './cluster.ts';
import { connect } from './connect.ts';
import { until } from './until.ts';

const HANDLERS = Number(process.env['HANDLERS'] ?? 40);
const KILLS = Number(process.env['KILLS'] ?? 1);
const LIMIT_MS = 120_000 + HANDLERS * 200 + KILLS * 20_000;

test('random handlers agree with ordinary code over a killed broker', { timeout: 2 * LIMIT_MS }, async () => {
  const cluster = await startCluster(asProcesses(), { flags: { partitions: 2 } });
  onTestFinished(() => cluster.stop());
  const address = cluster.broker(0).gatewayAddress;
  const client = connect(address);
  await client.deploy({ name: 'child.bpmn', content: model('child') });

  const problems: string[] = [];
  const published: Promise<unknown>[] = [];
  const publish = (message: News, delayMs: number) =>
    published.push(sleep(delayMs).then(() => until(() => client.publishMessage(message).catch(() => false), LIMIT_MS)));
  const handlers = Array.from({ length: HANDLERS }, (_, seed) => ({
    program: drawProgram(createSeededRandom(seed + 1)),
    leaves: new DurableLeaves(`${seed} `, { fail: (problem) => problems.push(`handler ${seed}: ${problem}`), publish }),
  }));
  const keys: string[] = [];
  for (const seed of handlers.keys())
    keys.push((await client.enqueue('main', { seed }, { attempts: 100, backoff: { from: 10, to: 100 } })).key);

  let steps = 0;
  const running = worker({ address, connect: { env: {} }, log: silentLogger, lease: '5s', maxLostLeases: 100, max: 200 })
    .task<{ seed: number }>('main', ({ variables }, ctx) => {
      const { program, leaves } = handlers[variables.seed] ?? expect.fail('no such handler');
      const run = { ctx, timing: realTiming, onStep: () => steps++ };
      return interpret(program, { leaf: (leaf, _name, path, value) => leaves.run(run, leaf, path, path, value) });
    })
    .task<ChildInput>('child', ({ variables }) => childResult(variables))
    .run();
  onTestFinished(async () => void (await running.drain({ deadline: 0 })));

  // A handler has more than two steps on average, so steps remain after the last kill.
  for (let kill = 1; kill <= KILLS; kill++) {
    await until(() => steps >= (kill * 1.5 * HANDLERS) / KILLS, LIMIT_MS);
    await cluster.broker(0).kill();
    await cluster.startBroker(0);
  }
  const stepsAtRestart = steps;

  for (const [seed, { program }] of handlers.entries()) {
    const difference = await differenceFromOrdinary(program, await client.result<Outcome>(BigInt(keys[seed] ?? 0), { timeout: LIMIT_MS }));
    if (difference !== undefined) problems.push(`handler ${seed}: ${difference}`);
  }
  await Promise.all(published);
  expect(problems).toEqual([]);
  expect(steps).toBeGreaterThan(stepsAtRestart);
});
