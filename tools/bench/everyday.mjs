/** Runs the benchmark `everyday` in turn with other queues or builds, and prints the ratios so far after each pair. */

import { programIn } from '../build/built-commit.mjs';
import { quietFigures } from './figures.mjs';
import { builtFolderOf, median } from './pairs.mjs';

/** The engines that test/bench/everyday.ts starts. */
export const QUEUE_PEERS = /** @type {const} */ (['bullmq', 'bullmq-everysec', 'graphile', 'graphile-batched']);

/** The text of each row, its load and its figure. */
const ROWS = [
  ['Enqueue 50,000 in bulk: jobs a second', 'bulk', 'add.perSecond'],
  ['Enqueue 10,000 with ids: jobs a second', 'ids', 'perSecond'],
  ['Drain 50,000, 100 at a time: jobs a second', 'bulk', 'drain.perSecond'],
  ['Drain one at a time: jobs a second', 'serial', 'perSecond'],
  ['Jobs with 30 fields: jobs a second', 'wide', 'perSecond'],
  ['Jobs with 30 fields: all CPU, µs', 'wide', 'bothCpuMicros'],
  ['Jobs of 52 kB: jobs a second', 'large', 'perSecond'],
  ['Enqueue and await the result: p50, ms', 'result', 'p50Ms'],
  ['Result of a job that has just ended: p50, ms', 'result', 'laterP50Ms'],
  ['20 jobs a second after a start: p50, ms', 'trickle', 'p50Ms'],
  ['20 jobs a second after a start: all CPU, µs', 'trickle', 'bothCpuMicros'],
  ['Memory after a start, MiB', 'idle', 'megabytes'],
  ['Memory after the 50,000, MiB', 'bulk', 'megabytes'],
  ['Disk at the end, MiB', 'end', 'diskMegabytes'],
  ['Steady load: jobs a second', 'steady', 'perSecond'],
  ['Enqueued one by one: jobs a second', 'plain', 'perSecond'],
  ['With id, priority and retention: jobs a second', 'options', 'perSecond'],
  ['Two log lines and a progress report: jobs a second', 'logged', 'perSecond'],
  ['Fails once: jobs a second', 'retried', 'perSecond'],
  ['The caller reads the state once: jobs a second', 'read', 'perSecond'],
  ['Children of one parent: jobs a second', 'children', 'perSecond'],
];

const shown = (number) => number.toLocaleString('en-US', { maximumSignificantDigits: 3 });

/** The opponent's median, and the median and range of the ratios. */
function cellsOf(own, other) {
  if (other.includes(undefined)) return ['no equivalent', ''];
  const ratios = other.map((value, pair) => own[pair] / value);
  const range = ratios.length > 1 ? ` (${shown(Math.min(...ratios))} to ${shown(Math.max(...ratios))})` : '';
  return [shown(median(other)), shown(median(ratios)) + range];
}

/** Returns a table for each number of brokers. `own` has the lines of each run of this build, `others` those of each opponent by name. */
export function everydayTables(own, others) {
  const tableOf = (brokers) => {
    const names = Object.entries(others).flatMap(([name, runs]) => [name, `Ours divided by it (pairs: ${runs.length})`]);
    const head = [`Brokers: ${brokers}`, 'Ours', ...names];
    const rows = ROWS.flatMap(([text, load, figure]) => {
      // Another engine has one server, however many brokers we have.
      const isWanted = (line) => line.load === load && (line.brokers ?? brokers) === brokers;
      const [ours, ...theirs] = [own, ...Object.values(others)].map((runs) => runs.map((lines) => lines.find(isWanted)?.[figure]));
      return ours.includes(undefined) ? [] : [[text, shown(median(ours)), ...theirs.flatMap((values) => cellsOf(ours, values))]];
    });
    return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
  };
  return [...new Set(own[0].map(({ brokers }) => brokers))].map(tableOf).join('\n\n');
}

/** `against`: engines, commits or built checkouts, with commas. They share each run of this build. Returns the lines of its last one. */
export async function compareEveryday(command, against, pairs, isNoiseAccepted) {
  if (!Number.isInteger(pairs) || pairs < 1) throw new Error(`Expected --pairs with a whole number above 0, but got ${pairs}`);
  const opponents = [];
  for (const name of new Set(against.split(','))) {
    if (QUEUE_PEERS.includes(name)) opponents.push({ name, flags: ['--engine', name], env: {} });
    else opponents.push({ name, flags: [], env: { OTHER_BUILD: programIn(await builtFolderOf(name, QUEUE_PEERS)) } });
  }
  const [own, others] = [[], {}];
  for (let pair = 1; pair <= pairs; pair++) {
    console.log(`pair ${pair} of ${pairs}: this build`);
    own.push(await quietFigures(command, { echo: true, isNoiseAccepted }));
    for (const { name, flags, env } of opponents) {
      console.log(`pair ${pair} of ${pairs}: ${name}`);
      others[name] = [...(others[name] ?? []), await quietFigures([...command, ...flags], { env, echo: true, isNoiseAccepted })];
      console.log(`\n${everydayTables(own, others)}\n`);
    }
  }
  return own.at(-1);
}
