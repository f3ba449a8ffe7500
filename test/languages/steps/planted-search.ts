/** Shows that the transitions and the edit checker each find the bugs that the simulation plants in the TypeScript worker. */
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { drawEditedProgram } from '../../simulation/steps/edited-program.ts';
import { editBugs } from '../../simulation/steps/planted-bugs.ts';
import { runCases } from './case-run.ts';
import type { Case } from './cases.ts';
import { runSeeds } from './edited-run.ts';
import type { Stage } from './stage.ts';

const SEEDS_MAX = 25_000;
const SEEDS_PER_ROUND = 1_000;
const ORDINARY_SEEDS_PER_ROUND = 30;
/** A run with this bug stops at its repeated name, and from outside a wrong result shows only in a run that completes. */
const FOR_CASES_ONLY = 'a checkpoint shifts the count';
const NODE_FLAGS = `--conditions=source --import ${new URL('plant-bug.ts', import.meta.url).href}`;

/** One bug shows only in a rare handler: a strict one without keys whose loop changes its order. */
function roundFrom(from: number): number[] {
  return Array.from({ length: SEEDS_PER_ROUND }, (_, index) => from + index).filter((seed, index) => {
    const { isStrict, hasKeys, edits } = drawEditedProgram(createSeededRandom(seed));
    return index < ORDINARY_SEEDS_PER_ROUND || (isStrict && !hasKeys && edits.includes('order'));
  });
}

/** Resolves with whether all were found. */
export async function findsPlantedBugs(stage: Stage, sound: string, cases: readonly Case[]): Promise<boolean> {
  // A worker that runs from the sources starts slowly.
  const shared = cases.filter(({ worker, events }) => !worker && !events.includes('kill'));
  let hasFoundAll = true;
  for (const [index, { name, breaks }] of editBugs.entries()) {
    const command = `env PLANTED_BUG=${index} NODE_OPTIONS='${NODE_FLAGS}' ${sound}`;
    const failed = await runCases(stage, command, shared);
    let found = name === FOR_CASES_ONLY ? 'no seeds tried' : undefined;
    for (let from = 1; from <= SEEDS_MAX && found === undefined; from += SEEDS_PER_ROUND)
      found = (await runSeeds(stage, command, roundFrom(from))).flatMap(({ faults }) => faults).find((fault) => breaks.test(fault));
    await stage.killWorkers();
    const isFound = failed.length > 0 && found !== undefined;
    console.log(
      `${isFound ? 'found' : 'FAILED to find'} '${name}': ${failed.length} cases; ${found?.split('\n', 2).join(': ') ?? 'no seed'}`,
    );
    hasFoundAll &&= isFound;
  }
  return hasFoundAll;
}
