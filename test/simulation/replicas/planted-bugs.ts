/**
 * Faults in a replica that the simulation must find. They replace a
 * member of a class while a seed runs.
 */
import { Log } from '../../../broker/src/shell/partition/log/log.ts';
import type { Replicate } from '../../../broker/src/shell/partition/replica/state/log-and-state.ts';
import { StateMachine } from '../../../broker/src/shell/partition/replica/state/state-machine.ts';
import { type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { type Knobs, runSeed } from './world.ts';

/** A fault, and how it is put in place. */
export interface PlantedReplicaBug extends Bug {
  readonly member?: PlantedMember;
  readonly replicate?: Replicate;
}

/** All replicas often die at once, right after an answer. */
const POWER_FAILURES: Partial<Knobs> = {
  size: 3,
  fatalAnswerShare: 0.5,
  powerFailureShare: 0,
  killShare: 0,
  cutShare: 0,
  lostDiskShare: 0,
  commandsMax: 4,
};

/** All planted faults. */
export const plantedBugs: readonly PlantedReplicaBug[] = [
  {
    name: 'nobody waits for the disk',
    breaks: /has 0 open jobs, at least/,
    member: [Log.prototype, 'sync', { value: () => Promise.resolve(undefined), configurable: true }],
  },
  {
    name: 'a new leader forgets the commands that have no events yet',
    breaks: /has 0 open jobs, at least/,
    member: [
      StateMachine.prototype,
      'backlog',
      {
        value(this: StateMachine) {
          return { processedPosition: this.processedPosition, unprocessed: [], lastTimestampMs: 0 };
        },
        configurable: true,
      },
    ],
  },
  {
    name: 'commands are answered before a majority has them',
    breaks: /was cancelled and is there|has 0 open jobs, at least/,
    replicate: (sound) => ({
      batchBytes: sound.batchBytes,
      isAwaited: sound.isAwaited,
      announceSilence: () => sound.announceSilence(),
      append: (batch) => sound.append(batch),
      confirmLead: () => sound.confirmLead(),
      commit: () => {
        void sound.commit();
        return Promise.resolve(undefined);
      },
    }),
  },
];

export function runSound(_bug: PlantedReplicaBug, seed: number): Promise<Outcome> {
  return runSeed(seed, POWER_FAILURES);
}

export function runPlanted({ member, replicate }: PlantedReplicaBug, seed: number): Promise<Outcome> {
  return withMember(member, () => runSeed(seed, POWER_FAILURES, replicate));
}
