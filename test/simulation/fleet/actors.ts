/** The machines of a seed and who acts on them, with their faults and their workload as parts of the world. */
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import type { Part, World } from '../world/world.ts';
import { Clients } from './clients.ts';
import { Faults } from './faults.ts';
import { drawKnobs, type Knobs } from './knobs.ts';
import { Logs } from './logs.ts';
import { Mistakes } from './mistakes.ts';
import { Mover } from './mover.ts';
import { Operator } from './operator.ts';
import { Roamers } from './roamers.ts';
import { SimFleet } from './sim-fleet.ts';
import { Workers } from './workers.ts';

export interface Actors {
  readonly world: World;
  readonly fleet: SimFleet;
  readonly knobs: Knobs;
  readonly logs: Logs;
  readonly clients: Clients;
  readonly workers: Workers;
  readonly operator: Operator;
  readonly mover: Mover;
  readonly roamers: Roamers;
  readonly faults: Faults;
  readonly mistakes: Mistakes;
}

/** Starts no process. `fixed`: what the seed does not draw. */
export function createActors(seed: number, fixed: Partial<Knobs>): Actors {
  const random = createSeededRandom(seed);
  const knobs = { ...drawKnobs(random), ...fixed };
  const fleet = new SimFleet(random, knobs);
  const { world } = fleet;
  const logs = new Logs(fleet);
  const clients = new Clients(fleet, random);
  const workers = new Workers(fleet, random);
  const operator = new Operator(fleet, random, knobs);
  const mover = new Mover(fleet, random);
  const roamers = new Roamers(fleet);
  const faults = world.add(new Faults(fleet, random, knobs));
  const mistakes = new Mistakes(fleet, random, operator, faults);
  const actors = { world, fleet, knobs, logs, clients, workers, operator, mover, roamers, faults, mistakes };
  world.add(workload(actors));
  return actors;
}

function workload({ world: { random }, fleet, knobs, clients, workers, operator, mover, roamers }: Actors): Part {
  const { callRate, changeRate, weighRate, moveRate, isMeetingsOnly } = knobs;
  const change = async (): Promise<void> => {
    if (await operator.act()) clients.race();
  };
  const weigh = async (): Promise<void> => {
    if ((await operator.change('weight', fleet.anyOf([...fleet.seeds]))) === undefined) clients.race();
  };
  return {
    act(stepMs) {
      if (random.fraction() < (changeRate * stepMs) / 1000) void change();
      if (weighRate > 0 && random.fraction() < (weighRate * stepMs) / 1000) void weigh();
      for (const actor of [mover, roamers]) if (random.fraction() < (moveRate * stepMs) / 1000) void actor.act();
      // Calls come in bursts, so that they meet each other and the faults.
      if (random.fraction() < (callRate * stepMs) / 2000)
        for (let count = random.integer(3); count >= 0; count--) clients.act(isMeetingsOnly);
    },
    heal() {
      // A faster worker would take many jobs of a near cluster before a far one can answer.
      workers.jobMs = knobs.delayMsMax + knobs.syncMsMax;
    },
  };
}
