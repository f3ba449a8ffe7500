/** A world without processes, for the tests of the loop and of exemptions. */
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { createSimScheduler } from '../../../broker/src/shell/platform/simulated/sim-scheduler.ts';
import { World } from './world.ts';

export function emptyWorld(): World {
  const random = createSeededRandom(1);
  return new World({ scheduler: createSimScheduler(random), story: [] }, random, { workMs: () => 10, pollMs: 10, waitMsMax: 100 });
}
