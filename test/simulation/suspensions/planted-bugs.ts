/** Faults of suspensions that the simulation must find. */

import { isQueueFull } from '../../../broker/src/core/engine/bpmn/suspension/deferral.ts';
import { fullQueueCommands } from '../../../broker/src/core/engine/bpmn/suspension/full-queues.ts';
import { deferredCommandEvents } from '../../../broker/src/core/engine/state/appliers/suspension.ts';
import type { State } from '../../../broker/src/core/engine/state/state.ts';
import { instanceSuspensionId, Suspensions } from '../../../broker/src/core/engine/state/suspensions.ts';
import type { AnyRecord, RecordOf } from '../../../broker/src/core/protocol/record.ts';
import { type PlantedMember, replacing, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { CALM } from '../world/faults.ts';
import { type Fixed, runSeed } from './world.ts';

function newestDeferredOf(this: Suspensions, processInstanceKey: number): number | undefined {
  return this.deferredOf(processInstanceKey).at(-1);
}

function dropQueue(this: Suspensions, processInstanceKey: number): void {
  for (const key of this.deferredOf(processInstanceKey)) this.deferred.delete(key);
  this.table.delete(instanceSuspensionId(processInstanceKey));
}

const { HELD: defer } = deferredCommandEvents;

function deferUnlessFull(state: State, record: RecordOf<'HELD_COMMAND'>): void {
  const { kind, valueType, processInstanceKey } = record.value;
  if (kind !== 'EVENT' || valueType === 'MESSAGE' || !isQueueFull(state, processInstanceKey)) defer(state, record);
}

interface PlantedSuspensionBug extends Bug {
  readonly knobs?: Fixed;
  readonly member: PlantedMember;
}

/** These bugs need many calls that arrive, and no fault. */
const BUSY: Fixed = { ...CALM, faultsMs: 3_000, addsPartition: false, hasSmallQueues: false };

export const plantedBugs: readonly PlantedSuspensionBug[] = [
  { name: 'a suspended process goes on', breaks: /was suspended/, member: replacing(Suspensions.prototype, 'ofProcess', () => undefined) },
  {
    name: 'jobs of a suspended type are activated',
    breaks: /its type/,
    member: replacing(Suspensions.prototype, 'hasJobType', () => false),
  },
  {
    name: 'the newest held command is released first',
    knobs: { signalShare: 0.1 },
    breaks: /has handled/,
    member: replacing(Suspensions.prototype, 'firstDeferredOf', newestDeferredOf),
  },
  {
    name: 'a new partition is not told what is suspended',
    breaks: /differ/,
    knobs: { addsPartition: true },
    member: replacing(Suspensions.prototype, 'named', () => []),
  },
  {
    name: 'a job that was set aside is not put back',
    breaks: /do not end/,
    member: replacing(deferredCommandEvents, 'RELEASED', (state: State, { key }: AnyRecord) => state.suspensions.deferred.delete(key)),
  },
  {
    name: 'the end of an instance drops its held messages',
    knobs: { cancelShare: 0.1 },
    breaks: /neither handled nor published/,
    member: replacing(Suspensions.prototype, 'instanceEnded', dropQueue),
  },
  {
    name: 'a full queue drops signals',
    knobs: { hasSmallQueues: true, signalShare: 0.1 },
    breaks: /has handled|do not end/,
    member: replacing(deferredCommandEvents, 'HELD', deferUnlessFull),
  },
  {
    name: 'a queue with room still refuses',
    knobs: { hasSmallQueues: true, signalShare: 0.1 },
    breaks: /does not accept a signal/,
    member: replacing(fullQueueCommands, 'ASK', () => undefined),
  },
];

export function runSound({ knobs }: PlantedSuspensionBug, seed: number): Promise<Outcome> {
  return runSeed(seed, { ...BUSY, ...knobs });
}

export function runPlanted(bug: PlantedSuspensionBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
