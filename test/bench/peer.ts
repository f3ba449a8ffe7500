/**
 * Benchmark of another engine that does the work of the benchmark `one-task`: `npm run bench peer -- --engine temporal`.
 * The processor time is that of the engine and its PostgreSQL. `npm run bench one-task -- --against temporal` runs
 * both in turn.
 *
 * Flags: `--engine temporal|operaton`, `--in-flight 64,128`, `--seconds 8`, `--warm-up 30`. Those of `one-task` alone
 * are ignored.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { ClosedLoop } from './load/closed-loop.ts';
import { startOperaton } from './peers/operaton.ts';
import type { StartPeer } from './peers/peer.ts';
import { startTemporal } from './peers/temporal.ts';

/** Time for the last instances to end, in milliseconds. */
const DRAIN_MS = 1_000;
const peers: Readonly<Record<string, StartPeer>> = { operaton: startOperaton, temporal: startTemporal };

const { values: flags } = parseArgs({
  strict: false,
  options: {
    engine: { type: 'string', default: '' },
    'in-flight': { type: 'string', default: '64,128' },
    'warm-up': { type: 'string', default: '30' },
    seconds: { type: 'string', default: '8' },
  },
});
const engine = String(flags.engine);
const start = peers[engine];
if (start === undefined) throw new Error(`Expected an engine of ${Object.keys(peers).join(', ')}, but got '${engine}'`);

for (const inFlight of String(flags['in-flight']).split(',').map(Number)) {
  const folder = mkdtempSync(join(tmpdir(), `millrace-bench-${engine}-`));
  // PostgreSQL runs as another user if this one is root.
  chmodSync(folder, 0o755);
  const loop = new ClosedLoop(inFlight);
  const peer = await start(folder, loop);
  loop.run((slot) => peer.start(slot));
  await wait(Number(flags['warm-up']) * 1000);
  const figures = await loop.measure(Number(flags.seconds), () => peer.cpuMicros());
  console.log(JSON.stringify({ protocol: peer.protocol, inFlight, ...figures }));
  loop.stop();
  await wait(DRAIN_MS);
  await peer.stop();
  rmSync(folder, { recursive: true, force: true });
}
