/**
 * A cluster works with differing clocks, changing leaders and failing uploads. Then all its disks are lost, and it is
 * restored to a random time of its archive: once or twice. At the end, every instance must have ended, once.
 */
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import type { Outcome } from '../simulation.ts';
import { DUE_LATE } from '../world/exemptions.ts';
import { CALM, drawKnobs, Faults } from '../world/faults.ts';
import { SimBrokers } from '../world/sim-brokers.ts';
import { World } from '../world/world.ts';
import { checkNumbers, checkOnce, checkPause, instancesOf } from './checks.ts';
import { AHEAD_MS, MISTAKES, Operator, type OperatorKnobs } from './operator.ts';
import { type ArchiveKnobs, SimArchive } from './sim-archive.ts';

/** Longest time between two acts of the clients, and the time between two looks. In milliseconds. */
const STEP_MS_MAX = 80;
const POLL_MS = 200;

interface Knobs extends ArchiveKnobs, Omit<OperatorKnobs, 'hasFaults'> {
  readonly partitions: number;
  /** How often a broker is killed or hands over, as a share of `../world/faults.ts`. */
  readonly crashShare: number;
  readonly restores: number;
}

/** What the seed does not draw. */
export type Fixed = Partial<Knobs>;

function drawRestores(random: Random): Knobs {
  const oneOf = <T>(...choices: readonly T[]): T => choices[random.integer(choices.length)] as T;
  const keepLogMs = oneOf(4_000, 3_600_000, 3_600_000);
  return {
    partitions: oneOf(2, 3, 3),
    skewMs: oneOf(0, 40, 400, 1_500),
    crashShare: oneOf(0, 0.01, 0.03),
    storeFaultShare: oneOf(0, 0, 0.05, 0.2),
    isMetered: oneOf(false, true),
    wideShare: oneOf(0, 0.05, 0.1),
    addsPartition: random.integer(4) === 0,
    restores: oneOf(1, 2),
    pauseMs: oneOf(0, 0, 6_000),
    resetsLogTime: oneOf(false, true),
    cutsBusy: false,
    formerRunsMs: 0,
    mistakes: MISTAKES.filter(() => random.integer(5) === 0),
    settings: { baseIntervalMs: oneOf(2_000, 5_000, 86_400_000), keepLogMs, keepBasesMs: keepLogMs, backlogBytesMax: 2 ** 30 },
  };
}

/** Equal seeds go the same way. */
export function runSeed(seed: number, fixed: Fixed = {}): Promise<Outcome> {
  const { world, knobs, operator } = createRestores(createSeededRandom(seed), fixed);
  world.add({ check: () => checkEnd(world, operator) });
  return world.run(knobs, async () => {
    await operator.found();
    for (let left = knobs.restores; left > 0; left--) {
      await operator.work();
      await operator.recover();
    }
  });
}

/** A cluster with an archive, its faults and its operator. Starts no process. */
export function createRestores(random: Random, fixed: Fixed): { world: World<SimBrokers>; knobs: Knobs; operator: Operator } {
  const knobs = { ...drawRestores(random), ...fixed };
  const { partitions, crashShare, storeFaultShare } = knobs;
  const cluster = new SimBrokers(random.uint32(), { brokers: 3, gateways: 0, partitions, syncMs: () => random.integer(4) });
  const world = new World(cluster, random, { workMs: () => 1 + random.integer(STEP_MS_MAX), pollMs: POLL_MS, waitMsMax: 60_000 });
  const crashes = { killShare: crashShare / 2, handOverShare: crashShare / 2, delayMsMax: 10, breakShare: 0, losesDisk: false };
  const faults = world.add(new Faults(world, { ...drawKnobs(random), ...CALM, ...crashes }));
  const archive = new SimArchive(world, knobs, () => faults.areActive);
  const operator = new Operator(world, faults, archive, { ...knobs, hasFaults: crashShare + storeFaultShare > 0 });
  return { world, knobs, operator };
}

/** Every instance ends, and the records of all timelines keep the invariants. Returns where the logs end. */
async function checkEnd(world: World<SimBrokers>, operator: Operator): Promise<string> {
  const { site, restorer } = operator;
  const { past } = site;
  for (let count = 0; count < 3; count++) site.create();
  skipWrongTime(world, operator);
  // A signal may be on its way while no instance runs.
  for (let round = 0; round < 2; round++) {
    await world.pass(500);
    await world.until(
      () => {
        for (const partition of site.partitions()) void site.work(partition);
        return instancesOf(past).running.length === 0;
      },
      () => `never ends: ${instancesOf(past).running[0]}`,
    );
  }
  checkNumbers([...restorer.pasts.values()]);
  for (const one of restorer.pasts.values()) checkPause(one);
  checkOnce(past);
  return past.partitionIds.map((id) => `${past.records(id).length}@${past.records(id).at(-1)?.position}`).join(' ');
}

/** What began under a clock that was ahead is due hours later. If the restored past has such a record, those hours pass. */
function skipWrongTime(world: World<SimBrokers>, operator: Operator): void {
  const { site, restorer } = operator;
  const records = site.past.partitionIds.flatMap((id) => site.past.records(id));
  const early = records.find(({ timestampMs }) => timestampMs > SIM_EPOCH_MS + world.nowMs + AHEAD_MS / 2);
  if (early === undefined) return;
  if (!world.exempts(DUE_LATE, `record ${early.position}`, early.timestampMs - SIM_EPOCH_MS - AHEAD_MS, restorer.wrongTimes))
    throw new Error(`from the future: record ${early.position} has the time ${early.timestampMs}`);
  operator.setClocks(AHEAD_MS);
}
