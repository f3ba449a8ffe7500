/** Faults of promotions that the simulation must find, each with the invariant that it must break. */
import { FleetState } from '../../../broker/src/core/engine/state/fleet.ts';
import { Timeline } from '../../../broker/src/core/engine/state/timeline.ts';
import { OutputCommit } from '../../../broker/src/shell/gateway/link/output-commit.ts';
import type { PlantedFleetBug } from '../fleet/planted-bugs.ts';
import { reportedFaults } from '../fleet/reported-faults.ts';
import { withMember } from '../planted-member.ts';
import type { Outcome } from '../simulation.ts';
import { type Occasion, runSeed } from './world.ts';

type PlantedPromotionBug = PlantedFleetBug & { readonly occasion: Occasion };

const CALM = {
  isReplicated: false,
  twoPartitionShare: 0,
  proxies: 1,
  cutRate: 0,
  resetRate: 0,
  proxyRate: 0,
  brokerRate: 0,
  siteRate: 0,
  strayShare: 0,
  weighRate: 0,
  mistakes: [],
};

/** Many calls, and a link on which joining takes a while. */
export const BUSY = { ...CALM, moveRate: 0, callRate: 20, delayMsMax: 50 };

const { change } = FleetState.prototype;

function forgetWhileJoining(this: FleetState, value: Parameters<typeof change>[0]): void {
  const clusters = value.list.clusters.map((entry) => (entry.state === 'joining' ? { ...entry, formerSets: [], heldHashes: [] } : entry));
  change.call(this, { ...value, list: { ...value.list, clusters } });
}

export const plantedBugs: readonly PlantedPromotionBug[] = [
  {
    name: 'a move does not wait for the archive',
    seed: 1,
    breaks: /^(two copies run|instance lost)/,
    occasion: 'isolated',
    knobs: { ...CALM, moveRate: 8 },
    member: [OutputCommit.prototype, 'release', { value: (_: unknown, send: () => void) => send() }],
  },
  {
    name: 'a cluster takes commands during a planned promotion',
    seed: 1,
    breaks: /^(planned loss|create lost|start lost|message lost|wrong answer)/,
    occasion: 'planned',
    knobs: { ...CALM, moveRate: 0, callRate: 20 },
    member: [Timeline.prototype, 'isQuiescent', { get: () => false }],
  },
  {
    name: 'a message that was offered to a destroyed site counts as taken',
    seed: 9,
    breaks: /^message lost/,
    occasion: 'destroyed',
    knobs: { ...CALM, moveRate: 0, callRate: 20, isMeetingsOnly: true },
    member: reportedFaults['clusters lost drops the messages of the outage'],
  },
  {
    name: 'a broker ignores a later timeline in the list',
    seed: 1,
    breaks: /^not fenced/,
    occasion: 'isolated',
    knobs: { ...CALM, moveRate: 0, callRate: 1 },
    member: [FleetState.prototype, 'isSuperseded', { get: () => false }],
  },
  {
    name: 'nobody asks a promoted cluster about its ids while it joins again',
    seed: 24,
    breaks: /^text held twice/,
    occasion: 'isolated',
    knobs: BUSY,
    member: [FleetState.prototype, 'change', { value: forgetWhileJoining }],
  },
];

export function runPlanted({ member, knobs, occasion }: PlantedPromotionBug, seed: number): Promise<Outcome> {
  return withMember(member, () => runSeed(seed, knobs, occasion));
}
