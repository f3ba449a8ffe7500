/** What can be simulated. A simulator is loaded when it is asked for, because each brings much of the product along. */
import { type Bug, type Run, type RunPlanted } from './simulation.ts';

/** A planted bug, and the runs of its situation with and without it. */
interface Trial {
  readonly bug: Bug;
  readonly planted: Run;
  readonly sound: Run;
}

interface PlantedBugs<Planted extends Bug> {
  readonly plantedBugs: readonly Planted[];
  readonly runPlanted: RunPlanted<Planted>;
  /** Default: the plain seed. */
  readonly runSound?: RunPlanted<Planted>;
}

export interface Simulation {
  readonly run: Run;
  /** Runs a seed that has failed, with as much of its story as can be told and as short as the simulator can make it. */
  readonly tell: Run;
  readonly trials: readonly Trial[];
}

/** From the exports of a simulator's `world.ts` and `planted-bugs.ts`. */
function compose<Planted extends Bug>(
  { runSeed, tellSeed = runSeed }: { readonly runSeed: Run; readonly tellSeed?: Run },
  { plantedBugs, runPlanted, runSound = (_, seed) => runSeed(seed) }: PlantedBugs<Planted>,
): Simulation {
  const trials = plantedBugs.map((bug): Trial => ({ bug, planted: (seed) => runPlanted(bug, seed), sound: (seed) => runSound(bug, seed) }));
  return { run: runSeed, tell: tellSeed, trials };
}

/** By the name of what they test. */
const simulations: Readonly<Record<string, () => Promise<Simulation>>> = {
  raft: async () => compose(await import('./raft/world.ts'), await import('./raft/planted-bugs.ts')),
  membership: async () => compose(await import('./membership/world.ts'), await import('./membership/planted-bugs.ts')),
  workers: async () => compose(await import('./workers/world.ts'), await import('./workers/planted-bugs.ts')),
  progress: async () => compose(await import('./progress/world.ts'), await import('./progress/planted-bugs.ts')),
  steps: async () => compose(await import('./steps/world.ts'), await import('./steps/planted-bugs.ts')),
  rollouts: async () => compose(await import('./steps/rollout-world.ts'), await import('./steps/rollout-bugs.ts')),
  replicas: async () => compose(await import('./replicas/world.ts'), await import('./replicas/planted-bugs.ts')),
  limits: async () => compose(await import('./limits/world.ts'), await import('./limits/planted-bugs.ts')),
  brokers: async () => compose(await import('./brokers/world.ts'), await import('./brokers/planted-bugs.ts')),
  budgets: async () => compose(await import('./budgets/world.ts'), await import('./budgets/planted-bugs.ts')),
  operations: async () => compose(await import('./operations/world.ts'), await import('./operations/planted-bugs.ts')),
  restores: async () => compose(await import('./restores/world.ts'), await import('./restores/planted-bugs.ts')),
  suspensions: async () => compose(await import('./suspensions/world.ts'), await import('./suspensions/planted-bugs.ts')),
  upgrades: async () => compose(await import('./upgrades/world.ts'), await import('./upgrades/planted-bugs.ts')),
  fleet: async () => compose(await import('./fleet/world.ts'), await import('./fleet/planted-bugs.ts')),
  runs: async () => compose(await import('./runs/world.ts'), await import('./runs/planted-bugs.ts')),
  promotions: async () => compose(await import('./promotions/world.ts'), await import('./promotions/planted-bugs.ts')),
};

export const SIMULATION_NAMES: readonly string[] = Object.keys(simulations);

/** Loads a simulation by its name. Throws when there is none. */
export function simulationOf(name: string): Promise<Simulation> {
  const load = simulations[name];
  if (load === undefined) throw new Error(`There is no simulation of '${name}'. Use one of: ${SIMULATION_NAMES.join(', ')}`);
  return load();
}
