/** Faults of promotions that the simulation must find, each with the invariant that it must break. */
import { FleetState } from '../../../broker/src/core/engine/state/fleet.ts';
import { MessageSubscriptions } from '../../../broker/src/core/engine/state/message-subscriptions.ts';
import { Timeline } from '../../../broker/src/core/engine/state/timeline.ts';
import { OutputCommit } from '../../../broker/src/shell/gateway/link/output-commit.ts';
import { DIRECTED, type PlantedFleetBug } from '../fleet/planted-bugs.ts';
import { reportedFaults } from '../fleet/reported-faults.ts';
import { method, withMember } from '../planted-member.ts';
import type { Outcome } from '../simulation.ts';
import type { ScenarioName } from './scenarios.ts';
import { SimSite } from './sim-site.ts';
import { type Occasion, runSeed } from './world.ts';

type PlantedPromotionBug = Omit<PlantedFleetBug, 'scenario'> & { readonly occasion: Occasion; readonly scenario?: ScenarioName };

const CALM = {
  clusters: 2,
  founders: 2,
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

/** Only the scenario makes calls. */
const SILENT = { ...DIRECTED, callRate: 0 };

/** The archiver takes eight seconds for one. */
const slowArchive = method(SimSite.prototype, 'archiverParts', (sound, assembly) => {
  const parts = sound(assembly);
  const { clock } = parts.platform;
  const monotonicMs = (): number => Math.floor(clock.monotonicMs() / 8_000) * 1_000;
  return { ...parts, platform: { ...parts.platform, clock: { nowMs: () => clock.nowMs(), monotonicMs } } };
});

const { change } = FleetState.prototype;

function forgetWhileJoining(this: FleetState, value: Parameters<typeof change>[0]): void {
  const clusters = value.list.clusters.map((entry) => (entry.state === 'joining' ? { ...entry, formerSets: [], heldHashes: [] } : entry));
  change.call(this, { ...value, list: { ...value.list, clusters } });
}

export const plantedBugs: readonly PlantedPromotionBug[] = [
  {
    name: 'a move does not wait for the archive',
    breaks: /^(two copies run|instance lost)/,
    occasion: 'isolated',
    knobs: { ...CALM, moveRate: 8 },
    member: [OutputCommit.prototype, 'release', { value: (_: unknown, send: () => void) => send() }],
  },
  {
    name: 'a cluster takes commands during a planned promotion',
    breaks: /^(planned loss|create lost|start lost|message lost|wrong answer)/,
    occasion: 'planned',
    knobs: { ...CALM, moveRate: 0, callRate: 20 },
    member: [Timeline.prototype, 'isQuiescent', { get: () => false }],
  },
  {
    name: 'a message that was offered to a destroyed site counts as taken',
    breaks: /^message lost/,
    occasion: 'destroyed',
    scenario: 'messages are offered to the failed site',
    knobs: SILENT,
    member: reportedFaults['clusters lost drops the messages of the outage'],
  },
  {
    name: 'a broker ignores a later timeline in the list',
    breaks: /^not fenced/,
    occasion: 'isolated',
    knobs: { ...CALM, moveRate: 0, callRate: 1 },
    member: [FleetState.prototype, 'isSuperseded', { get: () => false }],
  },
  {
    name: 'nobody asks a promoted cluster about its ids while it joins again',
    breaks: /^routing key held twice/,
    occasion: 'isolated',
    scenario: 'calls are repeated while the promoted cluster joins again',
    knobs: SILENT,
    member: [FleetState.prototype, 'change', { value: forgetWhileJoining }],
  },
  {
    name: 'the archive gets the log every eight seconds',
    breaks: /^(create lost|wrong answer: job \d+ was completed twice)/,
    occasion: 'destroyed',
    scenario: 'the site has long sent nothing to other clusters',
    knobs: SILENT,
    member: slowArchive,
  },
  {
    name: 'an offer ends with the former address of a moved instance',
    breaks: /^message lost/,
    occasion: 'destroyed',
    scenario: 'instances have moved, and their messages wait at the former addresses',
    // Any rate deploys `roam`. A random second ping would meet an open offer, and be missed.
    knobs: { ...SILENT, moveRate: Number.MIN_VALUE },
    member: method(MessageSubscriptions.prototype, 'successorOf', () => undefined),
  },
];

export function runSound({ knobs, occasion, scenario }: PlantedPromotionBug, seed: number): Promise<Outcome> {
  return runSeed(seed, knobs, occasion, scenario);
}

export function runPlanted(bug: PlantedPromotionBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}
