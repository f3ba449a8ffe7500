/** Shows that the transitions and the edit checker each find the bugs that the simulation plants in the TypeScript worker. */
import { editBugs } from '../../../simulation/steps/planted-bugs.ts';
import { runCases } from './case-run.ts';
import type { Case } from './cases.ts';
import { runSeeds } from './edited-run.ts';
import type { Stage } from './stage.ts';

const SEEDS_MAX = 750;
const SEEDS_PER_ROUND = 30;
const NODE_FLAGS = `--conditions=source --import ${new URL('plant-bug.ts', import.meta.url).href}`;

/** Resolves with whether all were found. */
export async function findsPlantedBugs(stage: Stage, sound: string, cases: readonly Case[]): Promise<boolean> {
  // A worker that runs from the sources starts slowly.
  const shared = cases.filter(({ worker, events }) => !worker && !events.includes('kill'));
  let hasFoundAll = true;
  for (const [index, { name, breaks, needsOldJournal }] of editBugs.entries()) {
    if (needsOldJournal) continue;
    const command = `env PLANTED_BUG=${index} NODE_OPTIONS='${NODE_FLAGS}' ${sound}`;
    const failed = await runCases(stage, command, shared);
    let found: string | undefined;
    for (let from = 1; from <= SEEDS_MAX && found === undefined; from += SEEDS_PER_ROUND) {
      const seeds = Array.from({ length: SEEDS_PER_ROUND }, (_, at) => from + at);
      found = (await runSeeds(stage, command, seeds)).flatMap(({ faults }) => faults).find((fault) => breaks.test(fault));
    }
    await stage.killWorkers();
    const isFound = failed.length > 0 && found !== undefined;
    console.log(
      `${isFound ? 'found' : 'FAILED to find'} '${name}': ${failed.length} cases; ${found?.split('\n', 2).join(': ') ?? 'no seed'}`,
    );
    hasFoundAll &&= isFound;
  }
  return hasFoundAll;
}
