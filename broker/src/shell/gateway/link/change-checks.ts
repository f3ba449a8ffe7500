/**
 * Checks an operator's change of the fleet against the reports of all clusters: removing a cluster, declaring it lost, or forcing it to be
 * the *home* (the cluster that changes the list and takes deployments). The engine cannot check these conditions, because it sees only one
 * log. A *foreign* cluster speaks only Zeebe's protocol, and reports nothing.
 */

import type { ClusterRemainder } from '@millrace/proto/v1/fleet';
import { entryOf, type FleetEntry, type FleetList, isLinked } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { lastResort } from '../fleet/remedies.ts';
import type { Inspection } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { Clusters } from './clusters.ts';
import { nameOf } from './member-checks.ts';
import type { Survey } from './survey.ts';

const REMAINDERS: Readonly<Record<Exclude<keyof ClusterRemainder, 'startTimers'>, string>> = {
  instances: 'running process instances',
  messages: 'buffered messages',
  ids: 'remembered request ids',
  deliveries: 'messages, signals, schedules and moves under way',
  batchOperations: 'batch operations',
};

/** Why a draining cluster cannot be removed yet. ABORTED: that may change within moments. The home checks all other states. */
export function refuseRemoval(survey: Survey, entry: FleetEntry, isConfirmedEmpty: boolean): Refusal | undefined {
  const { id, state, isForeign, identity } = entry;
  if (state !== 'draining' || (isForeign ? isConfirmedEmpty : identity === '')) return undefined;
  if (isForeign)
    return precondition(
      `${nameOf(entry)} is foreign, and cannot say what it has left: when its instances have ended, remove it with --confirm-empty`,
    );
  const giveUp = `or give it up with 'millrace clusters lost ${id}'`;
  const seen = survey.member(entry);
  if (isProblem(seen))
    return refuse(seen.code, `${seen.problem}, so nobody knows what it has left: bring it back. ${lastResort(`lost ${id}`)}`);
  const { left, silentPartitions, listVersion } = seen.report;
  const found = Object.entries(REMAINDERS).flatMap(([member, name]) => {
    const count = left?.[member as keyof ClusterRemainder] ?? 0n;
    return count > 0n ? `${name}: ${count}` : [];
  });
  if (seen.failedRuns > 0) found.push(`failed runs to retry or delete: ${seen.failedRuns}`);
  if (found.length > 0) return precondition(`${nameOf(entry)} is not empty (${found.join(', ')}): wait until these have ended, ${giveUp}`);
  if (silentPartitions.length > 0)
    return refuse(
      status.UNAVAILABLE,
      `partition ${silentPartitions.join(', ')} of ${nameOf(entry)} does not say what it has left: try again`,
    );
  const { list } = survey.fleet;
  if (listVersion !== list.version) return refuse(status.ABORTED, `${nameOf(entry)} does not have the newest list yet: try again`);
  const sender = survey.members().find((other) => other.seen.owedClusters.includes(id));
  if (sender !== undefined) return refuse(status.ABORTED, `${nameOf(sender.entry)} still has messages for cluster ${id}: try again`);
  const silent = list.hasPlaces ? list.clusters.find((other) => isLinked(other) && !reportsStarts(survey, other)) : undefined;
  if (silent !== undefined)
    return refuse(
      status.UNAVAILABLE,
      `${nameOf(silent)} does not say whether it has starts under way to cluster ${id}: bring it back. ${lastResort(`lost ${silent.id}`)}`,
    );
  if (id !== list.homeId) return undefined;
  return refuse(
    status.ABORTED,
    `${nameOf(entry)} is the home, and hands over when an active cluster answers and has all deployments: try again then`,
  );
}

/**
 * Whether a cluster has reported the instance starts that it has handed to other clusters, which its partition 1 sends. An unacknowledged
 * start would be made again elsewhere after its target is removed.
 */
function reportsStarts(survey: Survey, entry: FleetEntry): boolean {
  const seen = survey.member(entry);
  return !isProblem(seen) && !seen.report.silentPartitions.includes(1);
}

/** Declaring a cluster lost frees its business and request ids. If its archive later restores their work, that work is done twice. */
export function refuseLoss(list: FleetList, id: number): Refusal | undefined {
  const entry = entryOf(list, id);
  if (entry?.hasArchive !== true || entry.state === 'lost') return undefined;
  return precondition(
    `${nameOf(entry)} has an archive: promote its standby with 'millrace admin promote --force', or restore it. If you declare it lost first, work with its ids can run twice. To accept that, run 'millrace clusters lost ${id} --abandon-archive'`,
  );
}

/** Why a cluster should not be made the home by force. */
export function refuseForce(survey: Survey, entry: FleetEntry, seen: Inspection): Refusal | undefined {
  const { list } = survey.fleet;
  const members = survey.members();
  const isWorking = members.some((one) => one.entry.id === list.homeId && !one.seen.report.silentPartitions.includes(1));
  const home = entryOf(list, list.homeId);
  if (isWorking && home !== undefined)
    return home === entry
      ? undefined
      : precondition(`the home, ${nameOf(home)}, works: 'millrace clusters drain ${home.id}' hands over without a loss`);
  const revision = seen.fleet?.revision ?? 0;
  if (entry.identity === '' || (entry.state === 'joining' && revision === 0))
    return precondition(`${nameOf(entry)} is still joining, and lacks deployments: choose another cluster`);
  const better = members.find(
    (one) => one.entry.id !== list.homeId && one.entry.state !== 'lost' && (one.seen.fleet?.revision ?? 0) > revision,
  );
  return (
    better &&
    precondition(`${nameOf(better.entry)} has newer deployments than cluster ${entry.id}, which would be deleted: choose that one`)
  );
}

/** Refuses a restored copy of a cluster while the original still runs. `timeline`: that of the copy. Each restore begins a new timeline. */
export async function refuseCopy(clusters: Clusters, entry: FleetEntry, timeline: number): Promise<Refusal | undefined> {
  if (timeline === entry.timeline) return undefined;
  const other = await clusters.visit(entry, (cluster) => cluster.inspect());
  if (isProblem(other) || other.report.identity !== entry.identity || Number(other.report.timeline) === timeline) return undefined;
  return precondition(
    `this is a restored copy, and ${nameOf(entry)} still runs: stop that one, or part the copy from the fleet with 'millrace clusters force-home ${entry.id} --alone'`,
  );
}

function precondition(problem: string): Refusal {
  return refuse(status.FAILED_PRECONDITION, problem);
}
