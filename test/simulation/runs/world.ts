/** Checks jobs, ids and schedules against their model. Seeds take the stages in turn. */
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import type { Outcome } from '../simulation.ts';
import { type StageName, stages } from './stages.ts';

const STAGE_NAMES = Object.keys(stages) as readonly StageName[];

/** Equal seeds go the same way. */
export function runSeed(seed: number, stage = STAGE_NAMES[seed % STAGE_NAMES.length] as StageName): Promise<Outcome> {
  return stages[stage](createSeededRandom(seed));
}
