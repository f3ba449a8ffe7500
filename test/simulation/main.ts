/**
 * `npm run simulate -- [--core NAME] [--seeds N] [--from S] [--processes P] [--keep-going] [--planted]`: runs seeds and ends at
 * the first that breaks a promise, with its story. `--keep-going` runs all, and lists those that have failed. `--planted` looks
 * for the first seed that finds each planted bug instead.
 */
import { parseArgs } from 'node:util';
import { type FailedSeed, type Lane, ownLane, processLane } from './seed-chunks.ts';
import { type Simulation, simulationOf } from './simulations.ts';

/** Time between two lines of progress, in milliseconds. */
const REPORT_MS = 60_000;
/** Seeds that a process runs before it takes the next ones. */
const CHUNK_SEEDS = 10;
/** Lines of a story that are shown, and characters of a failure in the list of all. */
const STORY_LINES = 60;
const LISTED_CHARACTERS_MAX = 300;

const { values } = parseArgs({
  options: {
    core: { type: 'string', default: 'raft' },
    seeds: { type: 'string', default: '1000' },
    from: { type: 'string', default: '1' },
    processes: { type: 'string', default: '1' },
    'keep-going': { type: 'boolean', default: false },
    planted: { type: 'boolean', default: false },
  },
});
const [seeds, first, processes] = [values.seeds, values.from, values.processes].map(Number) as [number, number, number];
const keepsGoing = values['keep-going'];

function lineOf({ seed, failure }: FailedSeed): string {
  return `seed ${seed}: ${failure.replaceAll(/\s+/g, ' ').slice(0, LISTED_CHARACTERS_MAX)}`;
}

/** Runs the seeds, and prints their sums. Resolves with those that have failed, the lowest first. */
async function runSeeds(lanes: readonly Lane[]): Promise<readonly FailedSeed[]> {
  const sums: Record<string, number> = {};
  const failed: FailedSeed[] = [];
  let next = first;
  let reportedMs = Date.now();
  const report = (): void => {
    reportedMs = Date.now();
    console.log(JSON.stringify({ ...sums, virtualHours: Math.round((sums.virtualHours ?? 0) * 10) / 10 }));
  };
  const runOn = async (lane: Lane): Promise<void> => {
    while (next < first + seeds && (keepsGoing || failed.length === 0)) {
      const from = next;
      next = Math.min(from + CHUNK_SEEDS, first + seeds);
      const result = await lane.run({ from, seeds: next - from, keepsGoing });
      for (const [name, value] of Object.entries(result.sums)) sums[name] = (sums[name] ?? 0) + value;
      failed.push(...result.failed);
      if (keepsGoing) for (const one of result.failed) console.log(lineOf(one));
      if (Date.now() - reportedMs >= REPORT_MS) report();
    }
    lane.stop();
  };
  await Promise.all(lanes.map(runOn));
  report();
  return failed.sort((left, right) => left.seed - right.seed);
}

async function simulate(simulation: Simulation): Promise<boolean> {
  const lanes = processes === 1 ? [ownLane(simulation.run)] : Array.from({ length: processes }, () => processLane(values.core));
  const failed = await runSeeds(lanes);
  const [lowest] = failed;
  if (lowest === undefined) return true;
  if (keepsGoing) console.log([`${failed.length} of ${seeds} seeds have failed:`, ...failed.map(lineOf)].join('\n'));
  else {
    const { story, failure } = await simulation.tell(lowest.seed);
    console.log([story[0], '...', ...story.slice(1).slice(-STORY_LINES), `seed ${lowest.seed}: ${failure || lowest.failure}`].join('\n'));
  }
  console.log(`Again: npm run simulate -- --core ${values.core} --from ${lowest.seed} --seeds 1`);
  return false;
}

/** Tells the first seed that finds each planted bug. */
async function findPlanted({ bugs }: Simulation): Promise<boolean> {
  let missed = 0;
  for (const bug of bugs) {
    const { seed, failure } = await bug.find(first, seeds);
    if (seed === undefined) missed++;
    console.log(`${seed === undefined ? 'not found' : `seed ${seed}`}: ${bug.name}\n  ${failure}`);
  }
  return missed === 0;
}

const simulation = await simulationOf(values.core);
process.exitCode = (await (values.planted ? findPlanted(simulation) : simulate(simulation))) ? 0 : 1;
