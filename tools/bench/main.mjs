/**
 * `npm run bench NAME [flags]` runs test/bench/NAME.ts against the compiled packages, and prints its figures as
 * lines of JSON, and as tables. Without a name it lists the benchmarks. The flags of this script:
 *
 * - `--against COMMIT [--pairs 5]`: runs it in turn with the broker of that commit, and prints the ratios. The folder
 *   of a built checkout does, too
 * - `--against temporal|operaton`: the same with another engine, for `one-task`; `--against bullmq|dbos|rabbitmq` for `end-to-end`;
 *   `--against celery` for `django`; `--against dbos` for `output`
 * - `--against bullmq,bullmq-everysec,graphile,graphile-batched,COMMIT`: any of these at once, for `everyday`
 * - `--svg FILE [--figure brokerCpuMicros]`: also draws one of them
 * - `--noisy yes`: accepts figures while other programs use the processors
 *
 * All others are those of the benchmark. `npm run bench suite` runs many benchmarks: see suite.mjs.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setUp } from '../build/set-up.mjs';
import { root } from '../support/run.mjs';
import { compareEveryday } from './everyday.mjs';
import { benchCommand, printTables, quietFigures, writeChart } from './figures.mjs';
import { comparePairs } from './pairs.mjs';
import { runSuite } from './suite.mjs';

const [name, ...given] = process.argv.slice(2);
/** The flags of this script, with their defaults. */
const own = { '--against': '', '--pairs': '5', '--svg': '', '--figure': 'brokerCpuMicros', '--noisy': '' };
const flags = [];
for (let index = 0; index < given.length; index++) {
  if (given[index] in own) own[given[index]] = given[++index] ?? '';
  else flags.push(given[index]);
}
const folder = join(root, 'test', 'bench');
const files = (existsSync(folder) ? readdirSync(folder) : []).filter((file) => /^[^.]+\.ts$/.test(file));
const names = [...files.map((file) => file.slice(0, -3)), 'suite'];

if (name === undefined || !names.includes(name)) {
  const list = names.join(', ');
  console.error(name === undefined ? `Benches: ${list}` : `Expected the name of a bench (${list}), but got '${name}'.`);
  process.exit(name === undefined ? 0 : 2);
}
await setUp();
const commandOf = (bench) => benchCommand(bench, flags);
const isNoiseAccepted = own['--noisy'] !== '';
if (name === 'suite') process.exit(await runSuite(flags, { against: own['--against'], pairs: Number(own['--pairs']), isNoiseAccepted }));
let lines;
if (own['--against'] === '') {
  lines = await quietFigures(commandOf(name), { echo: true, isNoiseAccepted });
  printTables(lines);
} else if (name === 'everyday') lines = await compareEveryday(commandOf(name), own['--against'], Number(own['--pairs']), isNoiseAccepted);
else lines = await comparePairs(name, commandOf, own['--against'], Number(own['--pairs']), isNoiseAccepted);
if (own['--svg'] !== '') writeChart(own['--svg'], lines, own['--figure']);
