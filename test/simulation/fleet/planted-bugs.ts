/** Faults of a fleet that the simulation must find, each with the invariant that it must break. */

import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import { ClusterRoute } from '../../../broker/src/shell/gateway/proxy/cluster-route.ts';
import type { Refusal } from '../../../broker/src/shell/gateway/service/requests/refusal.ts';
import { type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import type { Knobs } from './knobs.ts';
import { moveShortcuts } from './move-shortcuts.ts';
import { refutedDesigns } from './refuted-designs.ts';
import { reportedFaults } from './reported-faults.ts';
import type { ScenarioName } from './scenarios.ts';
import { runSeed } from './world.ts';

export interface PlantedFleetBug extends Bug {
  readonly breaks: RegExp;
  /** What a seed must have, because few seeds would draw it. */
  readonly knobs: Partial<Knobs>;
  readonly scenario?: ScenarioName;
  readonly member: PlantedMember;
}

/** Two small clusters, many calls, and no fault. */
export const CALM: Partial<Knobs> = {
  ...{ clusters: 2, founders: 2, proxies: 2, isReplicated: false, twoPartitionShare: 0, hasSites: false, callRate: 10 },
  ...{
    cutRate: 0,
    resetRate: 0,
    proxyRate: 0,
    brokerRate: 0,
    siteRate: 0,
    changeRate: 0,
    weighRate: 0,
    forces: false,
    loses: false,
    mistakes: [],
    moveRate: 0,
    strayShare: 0,
  },
};

function refuted(name: keyof typeof refutedDesigns, breaks: RegExp, knobs: Partial<Knobs>): PlantedFleetBug {
  return { name, breaks, knobs: { ...CALM, ...knobs }, member: refutedDesigns[name] };
}

/** Only instances of `roam`, which move often and slowly. */
export const MOVING: Partial<Knobs> = { ...CALM, proxies: 1, callRate: 0, moveRate: 15, strayShare: 0.3, delayMsMax: 80 };

function shortcut(name: keyof typeof moveShortcuts, breaks: RegExp): PlantedFleetBug {
  return { name, breaks, knobs: MOVING, member: moveShortcuts[name] };
}

function reported(name: keyof typeof reportedFaults, breaks: RegExp, knobs: Partial<Knobs>): PlantedFleetBug {
  return { name, breaks, knobs: { ...CALM, callRate: 0, ...knobs }, member: reportedFaults[name] };
}

const members = { ...refutedDesigns, ...moveShortcuts, ...reportedFaults };

/** Fast links and disks, so that only the scenario decides what comes first. Its faults are short, so no repeat takes long. */
export const DIRECTED: Partial<Knobs> = { ...CALM, proxies: 1, delayMsMax: 1, syncMsMax: 1, waitMsMax: 35_000, outage: 'killed' };
/** The model `roam` is deployed only if instances move. */
const ROAMING: Partial<Knobs> = { moveRate: 1 };

function directed(name: keyof typeof members, breaks: RegExp, scenario: ScenarioName, knobs: Partial<Knobs> = {}): PlantedFleetBug {
  return { name, breaks, scenario, knobs: { ...DIRECTED, ...knobs }, member: members[name] };
}

const { forward } = ClusterRoute.prototype;

const takeLostForUnwritten: typeof forward = function (this: ClusterRoute, rpc, request, options, answered) {
  forward.call(this, rpc as never, request, options, (result, written) => {
    const isLost = isProblem<Refusal>(result) && result.code === status.UNAVAILABLE && rpc.operation.name === 'createProcessInstance';
    answered((isLost ? { ...result, isUnwritten: true } : result) as never, written);
  });
};

export const plantedBugs: readonly PlantedFleetBug[] = [
  directed('a message is copied to every cluster', /^message twice/, 'instances of two clusters wait for one message'),
  refuted('each cluster is asked, and one keeps the message', /^message lost/, {}),
  refuted('a subscription has one row for all clusters', /^message lost/, {
    isMeetingsOnly: true,
    callRate: 20,
    cutRate: 1,
    faultMsMax: 4_000,
  }),
  directed('a former place keeps its messages to itself', /^message lost/, 'new clusters take the keys of buffered messages', {
    clusters: 4,
    founders: 1,
  }),
  directed(
    'a thrown message goes to the deputy after it was sent to the owner',
    /^message twice/,
    'deliveries arrive, and their acknowledgements are lost',
  ),
  directed('a start goes elsewhere after it was sent', /^(start|signal) twice/, 'deliveries arrive, and their acknowledgements are lost'),
  refuted('new weights leave no former owners', /^routing key held twice/, { weighRate: 2 }),
  directed('the log has no era', /^routing key held twice/, 'calls are repeated while proxies have different lists', { proxies: 2 }),
  refuted('a call steps aside to another cluster', /^routing key held twice/, { brokerRate: 0.3, faultMsMax: 4_000 }),
  {
    name: 'a create that may have been written is repeated at a second cluster',
    breaks: /^created twice/,
    knobs: { ...CALM, cutRate: 1, faultMsMax: 4_000 },
    member: [ClusterRoute.prototype, 'forward', { value: takeLostForUnwritten, configurable: true }],
  },
  shortcut('a frozen instance thaws after a time-out', /^two copies run/),
  shortcut('the target of a move forgets its verdict', /^imported twice/),
  directed(
    'a move closes the subscriptions first',
    /^message lost/,
    'messages are offered to the former address of a moved instance',
    ROAMING,
  ),
  directed(
    'the source forgets an instance before its subscriptions are readdressed',
    /^message lost/,
    'messages are offered to the former address of a moved instance',
    ROAMING,
  ),
  shortcut('the number of the last offer does not move', /^message twice/),
  shortcut('a frozen instance accepts the outcome of a job', /^job not completed/),
  directed(
    'clusters lost drops the messages of the outage',
    /^message lost/,
    'a cluster is declared lost while messages are offered to it',
  ),
  reported('a former home fires its timers at its start', /^timer twice: a former home/, {
    mistakes: ['formerHomeReturns'],
    outage: 'killed',
  }),
  directed('a forced home begins its cycles again', /^timer twice: a cycle/, 'the home fails late in a cycle'),
  directed(
    'the target of a released move returns with its copies',
    /^two copies run/,
    'the target of a move is removed before its verdict arrives',
    { ...ROAMING, clusters: 3, founders: 3 },
  ),
  directed(
    'a released instance keeps the keys of its subscriptions',
    /^message lost/,
    'the target of a move is removed before its verdict arrives',
    { ...ROAMING, clusters: 3, founders: 3 },
  ),
  reported('a cluster with another time zone is added', /^two time zones/, { mistakes: ['otherTimeZone'] }),
  reported('a message overtakes its subscription', /^message lost/, { delayMsMax: 80 }),
  reported('an answer leaves before the proxies know of a late link', /^message lost/, {}),
  directed(
    'a cluster believes the clone of another',
    /^message lost/,
    'the instances of a clone are canceled, and those of the original wait',
  ),
];

export function runSound({ knobs, scenario }: PlantedFleetBug, seed: number): Promise<Outcome> {
  return runSeed(seed, knobs, scenario);
}

export function runPlanted(bug: PlantedFleetBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
