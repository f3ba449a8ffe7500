/** Composes a fleet with clients, workers, an operator and faults, and has the steps of its script. */
import type { Outcome } from '../simulation.ts';
import { type Actors, createActors } from './actors.ts';
import { EndChecks } from './end-checks.ts';
import type { Knobs } from './knobs.ts';
import { LogChecks } from './log-checks.ts';
import { ROAM_MODEL } from './models.ts';
import { Recovery } from './recovery.ts';
import { play, type ScenarioName } from './scenarios.ts';
import { WORKER_KINDS } from './workers.ts';

/** Virtual time with faults, in milliseconds. */
const FAULTS_MS = 8_000;

/** Equal seeds go the same way. `fixed`: what the seed does not draw. */
export function runSeed(seed: number, fixed: Partial<Knobs> = {}, scenario?: ScenarioName): Promise<Outcome> {
  const actors = createActors(seed, fixed);
  const { world, knobs } = actors;
  const recovery = world.add(new Recovery(actors));
  world.add(new EndChecks(actors, recovery, new LogChecks(actors)));
  return world.run(knobs, async () => {
    await found(actors);
    await (scenario === undefined ? workWithFaults(actors) : play(actors, scenario));
  });
}

/** All proxies start at once, so they race to found the fleet. */
export async function startProcesses({ world, fleet }: Actors): Promise<void> {
  for (const broker of fleet.brokers) broker.start();
  await world.retry(() => fleet.unready(false));
  for (const proxy of fleet.proxies) proxy.start();
  await world.retry(() => fleet.unready(true));
}

/** Starts the processes, deploys the models, and starts the workers. */
export async function found(actors: Actors): Promise<void> {
  const { world, fleet, knobs, clients, workers, operator } = actors;
  await startProcesses(actors);
  await world.retry(async () => ((await clients.deployModel()) ? undefined : 'no deployment: the first one fails'));
  await world.retry(async () => ((await clients.deployPlain()) ? undefined : 'no deployment: the second one fails'));
  if (knobs.moveRate > 0)
    await world.retry(async () => ((await clients.deployModel(ROAM_MODEL)) ? undefined : 'no deployment: the third one fails'));
  if (knobs.weighRate > 0)
    await world.retry(async () => void (await Promise.all([...fleet.seeds].map((one) => operator.change('weight', one)))));
  const left = fleet.anyOf([undefined, ...WORKER_KINDS]);
  for (const kind of WORKER_KINDS) if (kind !== left) void workers.start(kind);
}

export function workWithFaults({ world, knobs, mistakes }: Actors): Promise<void> {
  for (const mistake of knobs.mistakes) void mistakes.make(mistake);
  return world.work(FAULTS_MS);
}
