/**
 * Faults in a replica that the simulation must find, each with a seed that finds it. They replace a
 * member of a class while a seed runs.
 */
import { Log } from '../../../broker/src/shell/partition/log/log.ts';
import type { Replicate } from '../../../broker/src/shell/partition/replica/state/log-and-state.ts';
import { StateMachine } from '../../../broker/src/shell/partition/replica/state/state-machine.ts';
import { type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { runSeed } from './world.ts';

/** A fault, and how it is put in place. */
export interface PlantedReplicaBug extends Bug {
  readonly member?: PlantedMember;
  readonly replicate?: Replicate;
}

/** All planted faults. */
export const plantedBugs: readonly PlantedReplicaBug[] = [
  {
    name: 'nobody waits for the disk',
    seed: 1,
    breaks: /has 0 open jobs, at least/,
    member: [Log.prototype, 'sync', { value: () => Promise.resolve(undefined), configurable: true }],
  },
  {
    name: 'a new leader forgets the commands that have no events yet',
    seed: 7,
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
    seed: 7,
    breaks: /was cancelled and is there|has 0 open jobs, at least/,
    replicate: (sound) => ({
      batchBytes: sound.batchBytes,
      isAwaited: sound.isAwaited,
      announceSilence: () => sound.announceSilence(),
      append: (batch) => sound.append(batch),
      commit: () => {
        void sound.commit();
        return Promise.resolve(undefined);
      },
    }),
  },
];

export function runPlanted({ member, replicate }: PlantedReplicaBug, seed: number): Promise<Outcome> {
  return withMember(member, () => runSeed(seed, replicate));
}
