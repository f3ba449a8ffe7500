/** Faults between brokers that the simulation must find, each with the scenario that shows it. */
import { commandDistributionCommands } from '../../../broker/src/core/engine/commands/command-distribution.ts';
import { messageSubscriptionCommands } from '../../../broker/src/core/engine/commands/message-subscription.ts';
import { processMessageSubscriptionCommands } from '../../../broker/src/core/engine/commands/process-message-subscription.ts';
import type { Processing } from '../../../broker/src/core/engine/processing/processing.ts';
import { DueIndex } from '../../../broker/src/core/engine/state/heap.ts';
import { PartitionState } from '../../../broker/src/core/engine/state/partition-state.ts';
import { Routing } from '../../../broker/src/core/engine/state/routing.ts';
import type { Value } from '../../../broker/src/core/protocol/value-types.ts';
import { CommandReceiver } from '../../../broker/src/shell/cluster/routing/command-receiver.ts';
import { EarlierCommands } from '../../../broker/src/shell/cluster/routing/earlier-commands.ts';
import { HeldJobs } from '../../../broker/src/shell/cluster/routing/held-jobs.ts';
import type { Submission } from '../../../broker/src/shell/cluster/routing/submit-codec.ts';
import { PartitionLoop } from '../../../broker/src/shell/partition/replica/leader/partition-loop.ts';
import { StateMachine } from '../../../broker/src/shell/partition/replica/state/state-machine.ts';
import { method, type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { CALM } from '../world/faults.ts';
import type { ScenarioName } from './scenarios.ts';
import { type Fixed, runSeed } from './world.ts';

export interface PlantedClusterBug extends Bug {
  readonly scenario?: ScenarioName;
  readonly member: PlantedMember;
}

/** A small cluster in which only the scenario causes faults. */
const DIRECTED: Fixed = {
  ...CALM,
  ...{ brokers: 3, gateways: 1, added: 0, breakShare: 0, syncMsMax: 5, delayMsMax: 1, commandsMax: 4, faultsMs: 1_000, isLong: false },
};

/** Goes on as if the first deployment had been the last one. */
function skipDefinitions(this: PartitionState, distributionKey: number): void {
  const { addition } = this;
  if (addition === undefined) return;
  const copied = addition.value.definitionKeys.length;
  this.putAddition({ ...addition, value: { ...addition.value, copied }, distributionKey });
}

const { change } = Routing.prototype;

/** Changes the routing as if there were nothing to move. */
function settledAtOnce(this: Routing, { partitionCount }: Value<'ROUTING'>): void {
  change.call(this, { partitionCount, previousCount: partitionCount });
}

/** A processor that does all but send its request to the other partition. */
function unsent(processors: object, intent: string): PlantedMember {
  const sound = (processors as Record<string, (p: Processing, command: unknown) => unknown>)[intent];
  const value = (p: Processing, command: unknown): unknown => {
    Object.defineProperty(p, 'send', { value: () => undefined, configurable: true });
    const result = sound?.(p, command);
    Reflect.deleteProperty(p, 'send');
    return result;
  };
  return [processors, intent, { value, configurable: true, enumerable: true }];
}

export const plantedBugs: readonly PlantedClusterBug[] = [
  {
    name: 'a repeated command is processed again',
    scenario: 'connections break while commands are under way',
    member: [EarlierCommands.prototype, 'find', { value: () => Promise.resolve('absent'), configurable: true }],
  },
  {
    name: 'new partitions are used before they have all processes',
    scenario: 'partitions are added while offers have no answer',
    member: [PartitionState.prototype, 'copyDefinitions', { value: skipDefinitions, configurable: true }],
  },
  {
    name: 'a command whose first attempt is under way is submitted a second time',
    scenario: 'connections break while commands are under way',
    member: [
      CommandReceiver.prototype,
      'receive',
      {
        value(this: CommandReceiver, submission: Submission) {
          return this.submit({ ...submission, isRepeated: false });
        },
        configurable: true,
      },
    ],
  },
  {
    name: 'a lost request to open or close a subscription is not repeated',
    scenario: 'commands between partitions are lost',
    member: unsent(processMessageSubscriptionCommands, 'RETRY'),
  },
  {
    name: 'a lost offer of a message is not repeated',
    scenario: 'commands between partitions are lost',
    member: unsent(messageSubscriptionCommands, 'RETRY'),
  },
  {
    name: 'messages move while elements have not answered their offers',
    scenario: 'partitions are added while offers have no answer',
    member: [DueIndex.prototype, 'keys', { value: () => [], configurable: true }],
  },
  {
    name: 'a partition decides about correlation keys whose messages another one has',
    scenario: 'partitions are added while offers have no answer',
    member: [Routing.prototype, 'change', { value: settledAtOnce, configurable: true }],
  },
  {
    name: 'requests that got lost are not repeated when a partition has a leader again',
    scenario: 'commands between partitions are lost',
    member: [PartitionLoop.prototype, 'repeatRequests', { value: () => undefined, configurable: true }],
  },
  {
    name: 'members do not name the jobs of their workers to a new leader',
    scenario: 'leaders change while workers have jobs',
    member: [HeldJobs.prototype, 'keys', { value: () => [], configurable: true }],
  },
  {
    name: 'a lost deployment is not repeated',
    scenario: 'commands between partitions are lost',
    member: unsent(commandDistributionCommands, 'RETRY'),
  },
  {
    name: 'a follower counts entries as applied that it has skipped',
    breaks: /^replicas equal:/,
    member: method(StateMachine.prototype, 'apply', (sound, entry, pieces) =>
      sound(entry.last > 100 ? { ...entry, kind: 'change' } : entry, pieces),
    ),
  },
];

export function runSound({ scenario }: PlantedClusterBug, seed: number): Promise<Outcome> {
  return runSeed(seed, DIRECTED, scenario);
}

export function runPlanted(bug: PlantedClusterBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
