/** Faults of the budgets that the simulation must find. */
import { StoreShrinker } from '../../../broker/src/shell/partition/replica/budgets/store-shrinker.ts';
import { type PlantedMember, replacing, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { CALM } from '../world/faults.ts';
import { type Fixed, runSeed } from './world.ts';

interface PlantedBudgetBug extends Bug {
  readonly member: PlantedMember;
}

export const SMALL_DISKS: Fixed = {
  ...CALM,
  rounds: 4,
  brokers: 3,
  gateways: 0,
  partitions: 1,
  diskMib: 32,
  backlog: 'jobs',
  payloadBytes: 400_000,
};

export const plantedBugs: readonly PlantedBudgetBug[] = [
  {
    name: 'the state keeps the space of deleted rows',
    breaks: /^room comes back|^every replica follows.*disk is nearly full/,
    member: replacing(StoreShrinker.prototype, 'look', () => undefined),
  },
];

export function runSound(_bug: PlantedBudgetBug, seed: number): Promise<Outcome> {
  return runSeed(seed, SMALL_DISKS);
}

export function runPlanted(bug: PlantedBudgetBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
