/** Where the docs give up a promise. An exemption covers single calls in a span of time, never a run: see `World.exempts`. */
import type { Exemption } from './world.ts';

export const LEASE_LOST: Exemption = {
  name: 'leaseLost',
  sentence: 'Another worker gets its jobs when their lease ends',
};

export const LEADER_AHEAD: Exemption = {
  name: 'leaderAhead',
  sentence: "A new leader ends leases and timers early by as much as its clock is ahead of the former leader's",
};

export const JOB_OF_GATEWAY: Exemption = {
  name: 'jobOfGateway',
  sentence: 'A job that it delivered in its last milliseconds, if its machine goes silent',
};

export const JOB_NOT_PASSED_ON: Exemption = {
  name: 'jobNotPassedOn',
  sentence: 'A job that it was passing on can wait for its lease',
};

export const JOB_FOR_CUT_PROXY: Exemption = {
  name: 'jobForCutProxy',
  sentence: 'A job that the cluster has sent to it shows as running, and can wait for its lease',
};

export const HISTORY_REMOVED: Exemption = {
  name: 'historyRemoved',
  sentence: 'A removed cluster takes its history with it',
};

export const ARCHIVE_BEHIND: Exemption = {
  name: 'archiveBehind',
  sentence: 'All that is not archived yet, if the disks are lost, too',
};

export const PAST_OF_CLONE: Exemption = {
  name: 'pastOfClone',
  sentence: "For a partition without a note, a restore or a standby can have the clone's work",
};

export const SILENT_FORMER: Exemption = {
  name: 'silentFormer',
  sentence: 'A resume does not notice former brokers that have just started and have not written to the archive yet',
};

export const TWO_PASTS: Exemption = {
  name: 'twoPasts',
  sentence: 'a restore is refused where both have written the same positions',
};

export const DUE_LATE: Exemption = {
  name: 'dueLate',
  sentence: 'that began while the time was ahead keep their due dates',
};

/** The promises that a check of a fleet may ask about. `messageDropped`: a message without a time to live. */
export type Breach =
  | 'callLost'
  | 'messageLost'
  | 'messageDropped'
  | 'deploymentLost'
  | 'timerLost'
  | 'keyNotFound'
  | 'idTwice'
  | 'lockTwice'
  | 'messageTwice'
  | 'jobTwice'
  | 'secondCopy'
  | 'outcomeAtCopy'
  | 'messageAtCopy'
  | 'variableAtCopy'
  | 'timerTwice'
  | 'startTwice'
  | 'jobNotSent'
  | 'outcomeLost'
  | 'movingMessage'
  | 'secondOutage'
  | 'movingLease';

/**
 * - `lostSeconds`: from the cut of a forced promotion until the former site is dead, or refused by all. It belongs to that cluster,
 *   and leaves out what a working archive must have had.
 * - `outage`: from that cut until the cluster has joined again.
 * - `givenUp`: from `clusters lost` until the cluster has joined again.
 * - `removed`: the part of that in which a list lacks the cluster.
 * - `anyRemoved`: the part of `givenUp` in which a list lacks the cluster, or another one that it knew.
 * - `uncopied`: from the first deployment that a forced home lacks until all know of that home.
 * - `formerHome`: from the last copy of the due dates that a forced home has got until all know of it, in the other clusters.
 * - `dying`: the last moments of a broker, in which it has passed jobs on.
 * - `brokenFeed`: of one job, until the end of a stream to a proxy that has neither confirmed nor returned it.
 */
export type PeriodKind =
  'lostSeconds' | 'outage' | 'givenUp' | 'removed' | 'anyRemoved' | 'uncopied' | 'formerHome' | 'dying' | 'brokenFeed';

/** For one kind of breach in one kind of period. */
export interface FleetExemption extends Exemption {
  readonly breach: Breach;
  readonly during: PeriodKind;
}

function allow(breach: Breach, during: PeriodKind, sentence: string): FleetExemption {
  return { name: `${breach}.${during}`, breach, during, sentence };
}

/** All that a fleet may lose or double. */
export const FLEET_EXEMPTIONS: readonly FleetExemption[] = [
  allow('callLost', 'lostSeconds', 'Instances and messages of those seconds are gone'),
  allow('deploymentLost', 'lostSeconds', 'The cluster with the newest deployments becomes the home'),
  allow('timerLost', 'lostSeconds', 'Instances and messages of those seconds are gone'),
  allow('keyNotFound', 'lostSeconds', 'Instances and messages of those seconds are gone'),
  allow('jobTwice', 'lostSeconds', 'Jobs of the lost seconds run again'),
  allow('lockTwice', 'lostSeconds', 'runs again, beside one that took its business id or start key in those seconds'),
  allow('outcomeLost', 'lostSeconds', 'A proxy that lacks the new list can send one to the former site'),
  allow('movingLease', 'lostSeconds', 'An activated job of a moving instance | It keeps its lease'),
  allow('messageTwice', 'outage', 'Those that were under way between the cut and the end of the promotion can count twice'),
  allow('movingMessage', 'outage', 'A message without a time to live | It can miss an instance that was moving during the promotion'),
  allow('secondOutage', 'outage', 'or whose cluster fails again before it has subscribed anew'),
  allow('idTwice', 'givenUp', 'Its request, business and message ids'),
  allow('messageTwice', 'givenUp', 'that it took without answering'),
  allow('messageDropped', 'givenUp', 'Messages for them, after their time to live'),
  allow('secondCopy', 'givenUp', 'That target returns after the release | Nothing | Its copies run there'),
  allow('outcomeAtCopy', 'givenUp', 'If it takes the outcome of a job, the released instance runs that job again after its timeout'),
  allow('messageAtCopy', 'givenUp', 'A released instance lacks the messages that its copy at the target has taken'),
  allow('variableAtCopy', 'givenUp', 'and the variables and other changes that calls have made there'),
  allow('messageLost', 'removed', 'Its buffered messages, and those that were offered to it'),
  allow(
    'startTwice',
    'anyRemoved',
    'A timer or signal start between it and another cluster, if one of them is removed before the answer arrives',
  ),
  allow('keyNotFound', 'removed', 'Its instances, whose keys get `NOT_FOUND`'),
  allow('deploymentLost', 'uncopied', 'Deployments, suspensions and job limits that only it has'),
  allow(
    'timerTwice',
    'formerHome',
    'An event that the old home fired just before it failed can therefore fire twice. If the old home is only cut off',
  ),
  allow('jobNotSent', 'dying', 'A job that it was passing on can wait for its lease'),
  allow('jobNotSent', 'brokenFeed', JOB_FOR_CUT_PROXY.sentence),
];
