/** Faults of a fleet that the simulation must find, each with the invariant that it must break. */

import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import { ClusterRoute } from '../../../broker/src/shell/gateway/proxy/cluster-route.ts';
import type { Refusal } from '../../../broker/src/shell/gateway/service/refusal.ts';
import { type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import type { Knobs } from './knobs.ts';
import { moveShortcuts } from './move-shortcuts.ts';
import { refutedDesigns } from './refuted-designs.ts';
import { reportedFaults } from './reported-faults.ts';
import { runSeed } from './world.ts';

export interface PlantedFleetBug extends Bug {
  readonly breaks: RegExp;
  /** What a seed must have, because few seeds would draw it. */
  readonly knobs: Partial<Knobs>;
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

function refuted(name: keyof typeof refutedDesigns, seed: number, breaks: RegExp, knobs: Partial<Knobs>): PlantedFleetBug {
  return { name, seed, breaks, knobs: { ...CALM, ...knobs }, member: refutedDesigns[name] };
}

/** Only instances of `roam`, which move often and slowly. */
export const MOVING: Partial<Knobs> = { ...CALM, proxies: 1, callRate: 0, moveRate: 15, strayShare: 0.3, delayMsMax: 80 };

/** An operator cancels the instances of a clone, while those of the original wait for messages. */
export const CLONED: Partial<Knobs> = { ...CALM, mistakes: ['emptiedClone'], moveRate: 3, callRate: 20 };

function shortcut(name: keyof typeof moveShortcuts, seed: number, breaks: RegExp): PlantedFleetBug {
  return { name, seed, breaks, knobs: MOVING, member: moveShortcuts[name] };
}

function reported(name: keyof typeof reportedFaults, seed: number, breaks: RegExp, knobs: Partial<Knobs>): PlantedFleetBug {
  return { name, seed, breaks, knobs: { ...CALM, callRate: 0, ...knobs }, member: reportedFaults[name] };
}

const { forward } = ClusterRoute.prototype;

const takeLostForUnwritten: typeof forward = function (this: ClusterRoute, rpc, request, options, answered) {
  forward.call(this, rpc as never, request, options, (result, written) => {
    const isLost = isProblem<Refusal>(result) && result.code === status.UNAVAILABLE && rpc.operation.name === 'createProcessInstance';
    answered((isLost ? { ...result, isUnwritten: true } : result) as never, written);
  });
};

export const plantedBugs: readonly PlantedFleetBug[] = [
  refuted('a message is copied to every cluster', 5, /^message twice/, {}),
  refuted('each cluster is asked, and one keeps the message', 3, /^message lost/, {}),
  refuted('a subscription has one row for all clusters', 14, /^message lost/, {
    isMeetingsOnly: true,
    callRate: 20,
    cutRate: 1,
    faultMsMax: 4_000,
  }),
  refuted('a former place keeps its messages to itself', 2, /^message lost/, {
    ...{ clusters: 4, founders: 1, proxies: 1 },
    ...{ isMeetingsOnly: true, callRate: 20, changeRate: 3 },
  }),
  refuted('a thrown message goes to the deputy after it was sent to the owner', 21, /^message twice/, {
    ...{ isMeetingsOnly: true, callRate: 40 },
    ...{ cutRate: 1.5, faultMsMax: 4_000, delayMsMax: 80 },
  }),
  refuted('a start goes elsewhere after it was sent', 16, /^(start|signal) twice/, {
    callRate: 20,
    cutRate: 3,
    faultMsMax: 4_000,
    delayMsMax: 80,
  }),
  refuted('new weights leave no former owners', 1, /^text held twice/, { weighRate: 2 }),
  refuted('the log has no era', 14, /^text held twice/, { changeRate: 4, callRate: 3 }),
  refuted('a call steps aside to another cluster', 3, /^text held twice/, { brokerRate: 0.3, faultMsMax: 4_000 }),
  {
    name: 'a create that may have been written is repeated at a second cluster',
    seed: 4,
    breaks: /^created twice/,
    knobs: { ...CALM, cutRate: 1, faultMsMax: 4_000 },
    member: [ClusterRoute.prototype, 'forward', { value: takeLostForUnwritten, configurable: true }],
  },
  shortcut('a frozen instance thaws after a time-out', 1, /^two copies run/),
  shortcut('the target of a move forgets its verdict', 1, /^imported twice/),
  shortcut('a move closes the subscriptions first', 2, /^message lost/),
  shortcut('the source forgets an instance before its subscriptions are readdressed', 1, /^message lost/),
  shortcut('the number of the last offer does not move', 2, /^message twice/),
  shortcut('a frozen instance accepts the outcome of a job', 2, /^job not completed/),
  reported('clusters lost drops the messages of the outage', 16, /^message lost/, {
    mistakes: ['lostAndActivated'],
    outage: 'cutFromClusters',
    isMeetingsOnly: true,
    callRate: 20,
  }),
  reported('a former home fires its timers at its start', 1, /^timer twice: a former home/, {
    mistakes: ['formerHomeReturns'],
    outage: 'killed',
  }),
  reported('a forced home begins its cycles again', 39, /^timer twice: a cycle/, { mistakes: ['formerHomeReturns'], outage: 'killed' }),
  reported('the target of a released move returns with its copies', 12, /^two copies run/, { ...MOVING, mistakes: ['removedAndAdded'] }),
  reported('a released instance keeps the keys of its subscriptions', 29, /^message lost/, {
    ...MOVING,
    ...{ clusters: 3, founders: 3, mistakes: ['removedAndAdded'] },
  }),
  reported('a cluster with another time zone is added', 1, /^two time zones/, { mistakes: ['otherTimeZone'] }),
  reported('a message overtakes its subscription', 2, /^message lost/, { delayMsMax: 80 }),
  reported('an answer leaves before the proxies know of a late link', 1, /^message lost/, {}),
  reported('a cluster believes the clone of another', 30, /^message lost/, CLONED),
];

export function runPlanted({ member, knobs }: PlantedFleetBug, seed: number): Promise<Outcome> {
  return withMember(member, () => runSeed(seed, knobs));
}
