/**
 * Runs a cluster with clients and faults while its members change between two builds, go back, and finalize. Leaders
 * often die right after an answer, because only then their successors process an answered command again.
 */
import { valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { withMember } from '../planted-member.ts';
import type { Outcome } from '../simulation.ts';
import { checkJobs, insist, publishRest } from '../world/confirmed-work.ts';
import { drawKnobs, Faults, type Knobs } from '../world/faults.ts';
import { ReplicaChecks } from '../world/replica-checks.ts';
import { SimBrokers } from '../world/sim-brokers.ts';
import { outcomeOf, SimClients } from '../world/sim-clients.ts';
import { World } from '../world/world.ts';
import { differentKeys, NEW } from './builds.ts';
import { LogChecks } from './invariants.ts';
import { MISTAKES, Operator, type OperatorKnobs, ROUTES } from './operator.ts';

/** Virtual time between two draws, in milliseconds. */
const STEP_MS = 50;
/** Shares of the steps of time with a call of a client, and with a signal. */
const CALL_SHARE = 0.5;
const SIGNAL_SHARE = 0.03;

interface UpgradeKnobs extends Knobs, OperatorKnobs {
  readonly partitions: number;
  /** Share of the created instances and the sent subscriptions after which the leader dies. */
  readonly crashShare: number;
  /** Another share for the sent subscriptions. */
  readonly sentCrashShare?: number;
}

/** What the seed does not draw. */
export type Fixed = Partial<UpgradeKnobs>;

/** What the operator does. */
export type ScenarioName = 'upgrade' | 'returnWithClockBehind' | 'returnWithNewMajority';

function drawUpgrade(random: Random): UpgradeKnobs {
  return {
    ...drawKnobs(random),
    // Only the operator sets clocks.
    clockStepShare: 0,
    partitions: 1 + random.integer(2),
    crashShare: random.integer(2) === 0 ? 0.03 : 0.15,
    route: ROUTES[random.integer(ROUTES.length)] ?? 'forward',
    losesPower: false,
    setsClockBack: false,
    isInOrder: false,
    mistakes: MISTAKES.filter(() => random.integer(2) === 0),
  };
}

/** Runs a cluster through the update and the faults that a seed draws. Equal seeds go the same way. */
export function runSeed(seed: number, fixed: Fixed = {}, scenario: ScenarioName = 'upgrade'): Promise<Outcome> {
  const random = createSeededRandom(seed);
  const knobs = { ...drawUpgrade(random), ...fixed };
  const cluster = new SimBrokers(random.uint32(), { ...knobs, syncMs: () => random.integer(knobs.syncMsMax) });
  const world = new World(cluster, random, { workMs: () => STEP_MS, pollMs: STEP_MS, waitMsMax: 60_000 });
  const faults = world.add(new Faults(world, knobs));
  const clients = world.add(new SimClients(world, faults, () => Number(random.fraction() < CALL_SHARE)));
  const replicas = new ReplicaChecks(world);
  const operator = new Operator(world, faults, replicas, knobs);
  world.add({ act: () => void (random.fraction() < SIGNAL_SHARE && signal(cluster, random.integer(cluster.members.length))) });
  world.add(
    new LogChecks(world, replicas, (node, event) => {
      if (event === 'created') operator.afterAnswer?.();
      const share = (event === 'sent' ? knobs.sentCrashShare : undefined) ?? knobs.crashShare;
      if (faults.areActive && random.fraction() < share) faults.kill(node);
    }),
  );
  world.add({ check: () => publishRest(world, clients).then(async () => void (await checkJobs(world, clients))) });
  world.add(operator);
  world.add(replicas);
  return withMember(differentKeys, () =>
    world.run(knobs, async () => {
      faults.begin(0);
      cluster.start(...cluster.members);
      await replicas.whole();
      await insist(world, async () => outcomeOf(await clients.deploy()));
      await operator[scenario]();
    }),
  );
}

/** Only the new build knows signals, and must refuse them until the level has risen. */
function signal(cluster: SimBrokers, member: number): void {
  const process = cluster.process(member);
  if (process?.platform.build !== NEW) return;
  const value = valueTypes.SIGNAL.codec.complete({ signalName: 'new' });
  void process.member.usable.all[0]?.submit({ valueType: 'SIGNAL', intent: 'BROADCAST', key: -1, value });
}
