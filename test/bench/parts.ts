/**
 * Says which parts of the broker take the processor time of an instance: `npm run bench parts [-- flags]`. It runs `one-task`
 * with the profiler of Node, and divides the time of an instance as the samples of the main thread are divided. The wait for
 * syncs does not count. The flags go to `one-task`; `--against COMMIT` shows the parts of both builds.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import type { Profiler, Runtime } from 'node:inspector';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { printFigures } from './load/bench-broker.ts';

/** The first pattern that fits the file or the name of a function gives its part. */
const PARTS: readonly (readonly [RegExp, string])[] = [
  [/^\((idle|root)\)$|^fdatasync$/, ''],
  [/^\(garbage collector\)$/, 'garbage collection'],
  [/grpc-js|node:internal\/http2|shell\/wire\//, 'HTTP/2 and gRPC'],
  [/proto\/(dist|src)\/|@bufbuild|node_modules\/long\//, 'protobuf'],
  [/shell\/gateway\//, 'gateway'],
  [/shell\/(partition|replication)\/|core\/raft\//, 'partition and consensus'],
  [/shell\/(log|store)\/|rocksdb/, 'log and store'],
  [/core\/protocol\//, 'records and codec'],
  [/core\/engine\/(.*\/)?(events|appliers|projection|state)/, 'appliers and state'],
  [/core\//, 'engine'],
  [/^node:/, 'Node: streams, buffers, timers'],
  [/\//, 'other modules'],
  [/^/, 'system calls, V8 and compiled code without a file'],
];
/** The end of the profile that counts, in seconds. The time before it is the warm-up. */
const SECONDS = 15;
/** A longer time between two samples is one in which the thread had no processor. Microseconds. */
const SAMPLE_MICROS_MAX = 2_000;

/** The module of each line of each file that was looked at. */
const modulesByUrl = new Map<string, readonly string[]>();
const folder = mkdtempSync(join(tmpdir(), 'millrace-bench-'));
const load = ['--protocol', 'zeebe', '--in-flight', '64', '--seconds', String(SECONDS), '--profile', folder, ...process.argv.slice(2)];
const output = execFileSync(process.execPath, [...process.execArgv, fileURLToPath(new URL('one-task.ts', import.meta.url)), ...load]);
const { brokerCpuMicros } = JSON.parse(output.toString()) as { readonly brokerCpuMicros: number };
// The number before the last one in the name of a profile is that of its thread.
const file = readdirSync(folder).find((name) => /\.0\.\d+\.cpuprofile$/.test(name));
if (file === undefined) throw new Error('Expected a profile of the main thread of the broker, but it wrote none');
const micros = microsByPart(JSON.parse(readFileSync(join(folder, file), 'utf8')) as Profiler.Profile);
rmSync(folder, { recursive: true });
const total = [...micros.values()].reduce((sum, one) => sum + one, 0);
for (const [part, own] of micros) printFigures({ part, brokerCpuMicros: (own / total) * brokerCpuMicros });
printFigures({ part: 'all', brokerCpuMicros });

function microsByPart({ nodes, samples = [], timeDeltas = [], startTime, endTime }: Profiler.Profile): Map<string, number> {
  const partOf = new Map(nodes.map(({ id, callFrame }) => [id, PARTS.find(([pattern]) => pattern.test(sourceOf(callFrame)))?.[1] ?? '']));
  const sums = new Map(PARTS.map(([, part]) => [part, 0]));
  let atMicros = startTime;
  for (const [index, id] of samples.entries()) {
    atMicros += timeDeltas[index] ?? 0;
    const part = partOf.get(id) ?? '';
    if (atMicros >= endTime - SECONDS * 1e6)
      sums.set(part, (sums.get(part) ?? 0) + Math.min(timeDeltas[index + 1] ?? 0, SAMPLE_MICROS_MAX));
  }
  sums.delete('');
  return sums;
}

/** Returns the module of a function, or its name if it has none. In a bundle, a comment stands in front of each module. */
function sourceOf({ url, lineNumber, functionName }: Runtime.CallFrame): string {
  if (!url.startsWith('file:') || !url.includes('/dist/start/')) return url || functionName;
  if (!modulesByUrl.has(url)) modulesByUrl.set(url, modulesOfLines(url));
  return modulesByUrl.get(url)?.[lineNumber] ?? url;
}

function modulesOfLines(url: string): readonly string[] {
  let module = url;
  const lines = readFileSync(new URL(url), 'utf8').split('\n');
  return lines.map((line) => (module = /^\/\/ (\S+\.[cm]?js)$/.exec(line)?.[1] ?? module));
}
