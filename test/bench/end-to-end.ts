/**
 * Benchmark of what users get: brokers with default settings, and our client and worker in one program.
 * `npm run bench end-to-end [-- flags]`. A new instance starts when the last job of another one has reached its handler.
 * `--against bullmq` runs the shape `job` in turn with BullMQ on Redis.
 *
 * Flags: `--shape job,repair` (default `job`), `--brokers 1,3` (default 1), `--in-flight 1,256` (default 256), `--seconds 10`,
 * `--warm-up 10`, `--partitions N` (default: one for each broker; with 1, all counts are told apart for leader and follower),
 * `--set NAME=VALUE` (a flag of the brokers, such as `read-model=off`; repeatable), `--profile DIR` (CPU profiles of the brokers).
 */
import { setTimeout as wait } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startApplication } from './end-to-end/application.ts';
import { countsOf, perInstance } from './end-to-end/broker-counts.ts';
import { END_TO_END_DEFAULTS } from './end-to-end/shapes.ts';
import { startBrokers } from './load/brokers.ts';
import { ClosedLoop } from './load/closed-loop.ts';

const { values: flags } = parseArgs({
  options: {
    shape: { type: 'string', default: 'job' },
    brokers: { type: 'string', default: '1' },
    'in-flight': { type: 'string', default: END_TO_END_DEFAULTS['in-flight'] },
    'warm-up': { type: 'string', default: END_TO_END_DEFAULTS['warm-up'] },
    seconds: { type: 'string', default: END_TO_END_DEFAULTS.seconds },
    partitions: { type: 'string' },
    set: { type: 'string', multiple: true, default: [] },
    profile: { type: 'string' },
  },
});
// The default of a broker, which a test cluster would turn off.
const brokerFlags = { 'read-model': 'sqlite', ...Object.fromEntries(flags.set.map((one) => one.split(/=(.*)/, 2))) };

async function measure(shape: string, count: number, inFlight: number): Promise<void> {
  const partitions = Number(flags.partitions ?? count);
  const brokers = await startBrokers({ count, partitions, flags: brokerFlags, profile: flags.profile });
  try {
    const { all } = brokers;
    const loop = new ClosedLoop(inFlight);
    const addresses = all.map(({ gateway }) => gateway);
    const application = await startApplication(shape, addresses, loop);
    // The first request over HTTP makes V8 compile the code of all sockets anew. That belongs to the warm-up.
    await Promise.all(all.map(countsOf));
    loop.run(application.start);
    await wait(Number(flags['warm-up']) * 1000);
    const before = await Promise.all(all.map(countsOf));
    const refusedBefore = application.refused();
    const figures = await loop.measure(Number(flags.seconds), () => all.reduce((sum, one) => sum + one.cpuMicros(), 0));
    const counts = perInstance(before, await Promise.all(all.map(countsOf)), loop.completed);
    const megabytes = Math.round(Math.max(...all.map((one) => one.residentBytes())) / 2 ** 20);
    const refused = application.refused() - refusedBefore;
    console.log(JSON.stringify({ shape, brokers: count, inFlight, ...figures, refused, megabytes, ...counts }));
    loop.stop();
    await application.close();
  } finally {
    await brokers.stop();
  }
}

for (const shape of flags.shape.split(','))
  for (const brokers of flags.brokers.split(','))
    for (const inFlight of flags['in-flight'].split(',')) await measure(shape, Number(brokers), Number(inFlight));
