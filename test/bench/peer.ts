/**
 * Benchmark of another engine: `npm run bench peer -- --engine temporal`. Temporal and Operaton do the work of the benchmark
 * `one-task`, BullMQ, DBOS and RabbitMQ that of `end-to-end`. The processor time is that of the engine and its database. These benchmarks run
 * it in turn with our broker, for example `npm run bench one-task -- --against temporal`.
 *
 * Flags: `--engine temporal|operaton|bullmq|dbos|rabbitmq`, `--in-flight 64,128`, `--seconds 8`, `--warm-up 30`; for the last three the
 * defaults are those of `end-to-end`. `--brokers 3` gives RabbitMQ that many nodes. Other flags of our broker are ignored.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { END_TO_END_DEFAULTS } from './end-to-end/shapes.ts';
import { ClosedLoop } from './load/closed-loop.ts';
import { startBullmq } from './peers/bullmq.ts';
import { startDbos } from './peers/dbos.ts';
import { startOperaton } from './peers/operaton.ts';
import type { StartPeer } from './peers/peer.ts';
import { startRabbitmq } from './peers/rabbitmq.ts';
import { startTemporal } from './peers/temporal.ts';

/** Time for the last instances to end, in milliseconds. */
const DRAIN_MS = 1_000;
const ONE_TASK_DEFAULTS = { 'in-flight': '64,128', 'warm-up': '30', seconds: '8' };
/** `shapes`: those of `end-to-end` that ask for the same work as the engine does. */
const peers: Readonly<
  Record<string, { readonly start: StartPeer; readonly shapes: readonly string[]; readonly defaults: typeof ONE_TASK_DEFAULTS }>
> = {
  bullmq: { start: startBullmq, shapes: ['job', 'enqueue'], defaults: END_TO_END_DEFAULTS },
  dbos: { start: startDbos, shapes: ['steps', 'tasks'], defaults: END_TO_END_DEFAULTS },
  operaton: { start: startOperaton, shapes: ['job'], defaults: ONE_TASK_DEFAULTS },
  rabbitmq: { start: startRabbitmq, shapes: ['job', 'enqueue'], defaults: END_TO_END_DEFAULTS },
  temporal: { start: startTemporal, shapes: ['job'], defaults: ONE_TASK_DEFAULTS },
};

const text = { type: 'string' } as const;
const { values: given } = parseArgs({
  strict: false,
  options: { engine: text, shape: text, brokers: text, 'in-flight': text, 'warm-up': text, seconds: text },
});
const { engine = '', shape = 'job', brokers = '1' } = given as Record<string, string>;
const chosen = peers[engine];
if (chosen === undefined) throw new Error(`Expected an engine of ${Object.keys(peers).join(', ')}, but got '${engine}'`);
const { start, shapes, defaults } = chosen;
if (!shape.split(',').every((one) => shapes.includes(one)))
  throw new Error(`Expected --shape ${shapes.join(' or ')}, which is all that ${engine} runs here, but got '${shape}'`);
const flags = { ...defaults, ...given };

for (const inFlight of String(flags['in-flight']).split(',').map(Number)) {
  const folder = mkdtempSync(join(tmpdir(), `millrace-bench-${engine}-`));
  // PostgreSQL runs as another user if this one is root.
  chmodSync(folder, 0o755);
  const loop = new ClosedLoop(inFlight);
  const peer = await start(folder, loop, Number(brokers));
  loop.run((slot) => peer.start(slot));
  await wait(Number(flags['warm-up']) * 1000);
  const figures = await loop.measure(Number(flags.seconds), () => peer.cpuMicros());
  console.log(JSON.stringify({ protocol: peer.protocol, inFlight, ...figures }));
  loop.stop();
  await wait(DRAIN_MS);
  await peer.stop();
  rmSync(folder, { recursive: true, force: true });
}
