/** All that a fleet may lose or double. Each exemption is for one kind of breach in one kind of period, and quotes the docs. */

/** The promises that a check may ask about. `messageDropped`: a message without a time to live. */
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
  | 'timerTwice'
  | 'jobNotSent'
  | 'outcomeLost'
  | 'movingMessage'
  | 'movingLease';

/**
 * - `lostSeconds`: from the cut of a forced promotion until the former site is dead, or refused by all.
 * - `outage`: from that cut until the cluster has joined again.
 * - `givenUp`: from `clusters lost` until the cluster has joined again.
 * - `removed`: the part of that in which a list lacks the cluster.
 * - `uncopied`: from the first deployment that a forced home lacks until all know of that home.
 * - `formerHome`: from the last copy of the due dates that a forced home has got until all know of it, in the other clusters.
 * - `dying`: the last moments of a broker, in which it has passed jobs on.
 */
export type PeriodKind = 'lostSeconds' | 'outage' | 'givenUp' | 'removed' | 'uncopied' | 'formerHome' | 'dying';

export interface Exemption {
  readonly breach: Breach;
  readonly during: PeriodKind;
  /** Below `docs/`. */
  readonly page: string;
  readonly sentence: string;
}

const [RECOVERY, PROXY, CLUSTERS] = ['guide/disaster-recovery.md', 'reference/proxy.md', 'guide/many-clusters.md'];

function allow(breach: Breach, during: PeriodKind, page: string, sentence: string): Exemption {
  return { breach, during, page, sentence };
}

export const EXEMPTIONS: readonly Exemption[] = [
  allow('callLost', 'lostSeconds', RECOVERY, 'Instances and messages of those seconds are gone'),
  allow('deploymentLost', 'lostSeconds', RECOVERY, 'the cluster with the newest deployments becomes the home'),
  allow('timerLost', 'lostSeconds', RECOVERY, 'Instances and messages of those seconds are gone'),
  allow('keyNotFound', 'lostSeconds', RECOVERY, 'Instances and messages of those seconds are gone'),
  allow('jobTwice', 'lostSeconds', RECOVERY, 'Jobs of the lost seconds run again'),
  allow('lockTwice', 'lostSeconds', RECOVERY, 'runs again, beside one that took its business id or start key in those seconds'),
  allow('outcomeLost', 'lostSeconds', RECOVERY, 'A proxy that lacks the new list can send the outcome of a job to the former site'),
  allow('movingLease', 'lostSeconds', RECOVERY, 'An activated job of a moving instance keeps its lease'),
  allow('messageTwice', 'outage', RECOVERY, 'Those that were under way between the cut and the end of the promotion can count twice'),
  allow('movingMessage', 'outage', RECOVERY, 'A message without a time to live can miss an instance that was moving during the promotion'),
  allow('idTwice', 'givenUp', PROXY, '`clusters lost` ends that, and accepts duplicates'),
  allow('messageTwice', 'givenUp', PROXY, 'If a lost cluster took a message and its answer never arrived, the message can count twice'),
  allow('messageDropped', 'givenUp', PROXY, 'Instances in the unreachable one get it if that returns within its time to live'),
  allow('secondCopy', 'givenUp', 'guide/moving-instances.md', 'Should it return with copies of them, `clusters add` refuses it'),
  allow('messageLost', 'removed', PROXY, 'counts as taken at `remove`'),
  allow('keyNotFound', 'removed', CLUSTERS, 'the keys of the lost instances and jobs get NOT_FOUND'),
  allow('deploymentLost', 'uncopied', PROXY, 'Deployments that the new home lacks are deleted everywhere'),
  allow(
    'timerTwice',
    'formerHome',
    PROXY,
    'One that fired after the last copy fires again, and an old home that is only cut off fires them',
  ),
  allow('jobNotSent', 'dying', PROXY, 'A job is lost with a broker that is killed while it passes the job on or waits for a silent proxy'),
];
