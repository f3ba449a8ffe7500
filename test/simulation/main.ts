/**
 * `npm run simulate -- [--core NAME|all] [--seeds N] [--minutes M] [--from S|new] [--processes P] [--keep-going] [--planted]`: runs
 * seeds and ends at the first that breaks a promise, with its story. `--keep-going` runs all, and lists those that have failed.
 * `--minutes` is shared equally by the simulators. `--planted` counts the seeds that show each planted bug instead.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { type FailedSeed, type Lane, ownLane, processLane } from './seed-chunks.ts';
import { findBug } from './simulation.ts';
import { SIMULATION_NAMES, type Simulation, simulationOf } from './simulations.ts';

/** Time between two lines of progress, in milliseconds. */
const REPORT_MS = 60_000;
/** Seeds that a process runs before it takes the next ones. */
const CHUNK_SEEDS = 10;
/** Default numbers of seeds: of a simulator without a time limit, and of each planted bug. */
const SEEDS = 1_000;
const PLANTED_SEEDS = 10;
const NEW_SEED_MAX = 2 ** 30;
/** Lines of a story that are shown, and characters of a failure in the list of all. */
const STORY_LINES = 60;
const LISTED_CHARACTERS_MAX = 300;

const { values } = parseArgs({
  options: {
    core: { type: 'string', default: 'raft' },
    seeds: { type: 'string' },
    minutes: { type: 'string' },
    from: { type: 'string', default: '1' },
    processes: { type: 'string', default: '1' },
    'keep-going': { type: 'boolean', default: false },
    planted: { type: 'boolean', default: false },
  },
});

function positive(flag: string, text: string, isValid: (value: number) => boolean = Number.isSafeInteger): number {
  if (isValid(Number(text)) && Number(text) > 0) return Number(text);
  throw new Error(`Expected a positive number for --${flag}, such as 10, but got '${text}'`);
}

const cores = values.core === 'all' ? SIMULATION_NAMES : [values.core];
const coreMs = values.minutes === undefined ? Infinity : (positive('minutes', values.minutes, Number.isFinite) * 60_000) / cores.length;
const defaultSeeds = values.planted ? PLANTED_SEEDS : coreMs === Infinity ? SEEDS : Infinity;
const seeds = values.seeds === undefined ? defaultSeeds : positive('seeds', values.seeds);
const first = values.from === 'new' ? randomInt(1, NEW_SEED_MAX) : positive('from', values.from);
const processes = positive('processes', values.processes);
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
  const endMs = Date.now() + coreMs;
  const report = (): void => {
    reportedMs = Date.now();
    console.log(JSON.stringify({ ...sums, virtualHours: Math.round((sums.virtualHours ?? 0) * 10) / 10 }));
  };
  const runOn = async (lane: Lane): Promise<void> => {
    while (next < first + seeds && Date.now() < endMs && (keepsGoing || failed.length === 0)) {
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

async function simulate(core: string, simulation: Simulation): Promise<boolean> {
  console.log(`${core}: seeds from ${first} on`);
  const lanes = processes === 1 ? [ownLane(simulation.run)] : Array.from({ length: processes }, () => processLane(core));
  const failed = await runSeeds(lanes);
  const [lowest] = failed;
  if (lowest === undefined) return true;
  if (keepsGoing) console.log([`${failed.length} seeds of ${core} have failed:`, ...failed.map(lineOf)].join('\n'));
  else {
    const { story, failure } = await simulation.tell(lowest.seed);
    console.log([story[0], '...', ...story.slice(1).slice(-STORY_LINES), `seed ${lowest.seed}: ${failure || lowest.failure}`].join('\n'));
  }
  console.log(`Again: npm run simulate -- --core ${core} --from ${lowest.seed} --seeds 1`);
  return false;
}

/** Tells which seeds show each planted bug. The first of them must pass without it. */
async function tryPlanted({ trials }: Simulation): Promise<boolean> {
  let areAllFound = true;
  for (const { bug, planted, sound } of trials) {
    const showing: number[] = [];
    for (let seed = first; seed < first + seeds; seed++)
      if ((await findBug(bug, () => planted(seed), seed, 1)).seed === seed) showing.push(seed);
    const [lowest] = showing;
    const failure = lowest === undefined ? '' : (await sound(lowest)).failure;
    console.log(`${showing.length} of ${seeds} seeds, first ${lowest ?? 'none'}: ${bug.name}`);
    if (failure !== '') console.log(`  It also fails without the bug: ${failure}`);
    areAllFound &&= lowest !== undefined && failure === '';
  }
  return areAllFound;
}

const failedCores: string[] = [];
for (const core of cores) {
  const simulation = await simulationOf(core);
  if (!(await (values.planted ? tryPlanted(simulation) : simulate(core, simulation)))) failedCores.push(core);
  if (failedCores.length > 0 && !keepsGoing) break;
}
if (failedCores.length > 0) console.log(`Failed: ${failedCores.join(', ')}`);
process.exitCode = failedCores.length === 0 ? 0 : 1;
