/**
 * Keeps an instance from running twice when a lost or removed cluster returns to its fleet. If the target of a move is given up, the source
 * *releases* the move and runs the instance itself. The target may have received a copy (an *arrival*) nevertheless. So a return is refused
 * while such copies exist, and the operator is told to cancel them.
 */

import { entryOf, type FleetEntry, isLinked } from '../../../core/protocol/fleet-list.ts';
import { clusterOfKey } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { locateAt } from '../fleet/locate-keys.ts';
import { lastResort } from '../fleet/remedies.ts';
import type { Inspection, MemberCluster } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { Locate } from '../service/routing/moved-keys.ts';
import type { Clusters } from './clusters.ts';
import { nameOf } from './member-checks.ts';
import type { Survey } from './survey.ts';

/** So many keys are named, and looked for at once. The status of a call has room for a few kilobytes. */
const NAMED_MAX = 100;

/** Why a lost or removed cluster cannot return yet. It may be the target of a released move, or its source. */
export async function refuseReturn(clusters: Clusters, survey: Survey, entry: FleetEntry): Promise<Refusal | undefined> {
  const { list } = survey.fleet;
  const inspect = (cluster: MemberCluster): Promise<Inspection | Refusal> => cluster.inspect({ withKeys: true });
  const isListed = entryOf(list, entry.id) !== undefined;
  const returning = await (isListed ? inspect(clusters.of(entry)) : clusters.visit(entry, inspect));
  if (isProblem(returning)) return refuse(status.UNAVAILABLE, `${nameOf(entry)} does not answer (${returning.problem})`);
  if (returning.report.silentPartitions.length > 0) return refuseUnsure(entry, entry);
  if (returning.arrivals.length + returning.releasedMoves.length === 0) return undefined;
  const others = new Map<FleetEntry, Inspection>();
  const ask = async (other: FleetEntry): Promise<void> => {
    const seen = isProblem(survey.identified(other)) ? undefined : await inspect(clusters.of(other));
    if (seen !== undefined && !isProblem(seen)) others.set(other, seen);
  };
  const linked = list.clusters.filter((other) => other.id !== entry.id && isLinked(other));
  await Promise.all(linked.map(ask));
  for (const id of new Set(returning.arrivals.map(({ moveKey }) => clusterOfKey(BigInt(moveKey))))) {
    const source = entryOf(list, id);
    if (source === undefined || id === entry.id || !isLinked(source)) continue;
    const report = others.get(source)?.report;
    if (report === undefined || report.silentPartitions.length > 0) return refuseUnsure(source, entry);
    if (report.listVersion < list.version) return refuse(status.ABORTED, `${nameOf(source)} does not have the newest list yet: try again`);
  }
  const all = [returning, ...others.values()];
  const released = new Set(all.flatMap(({ releasedMoves }) => releasedMoves));
  const keys = all.flatMap(({ arrivals }) => arrivals.filter(({ moveKey }) => released.has(moveKey)).map((one) => BigInt(one.instanceKey)));
  if (keys.length === 0) return undefined;
  const at = (other: FleetEntry): Locate =>
    other.id === clusters.own.id ? (asked) => clusters.own.locate(asked) : locateAt(other.id, clusters.remote(other).channel);
  const askers = new Map(linked.map((other) => [other, at(other)]));
  const search = (locate: Locate): Promise<Refusal | undefined> => refuseCopies(new Map([[entry, locate], ...askers]), keys, entry);
  return await (isListed ? search(at(entry)) : clusters.visit(entry, ({ channel }) => search(locateAt(entry.id, channel))));
}

/** Names the copies of one cluster. `keys`: those that the copies got at their arrival. They may have ended or moved on since. */
async function refuseCopies(
  askers: ReadonlyMap<FleetEntry, Locate>,
  keys: readonly bigint[],
  returning: FleetEntry,
): Promise<Refusal | undefined> {
  const found = new Map([...askers.keys()].map((holder) => [holder, new Set<bigint>()]));
  const known = new Set(keys);
  const open = [...known];
  let silent: FleetEntry | undefined;
  const look = async (key: bigint, holder: FleetEntry, locate: Locate): Promise<void> => {
    const answer = await locate([key]);
    if (isProblem(answer)) return void (silent ??= holder);
    const [newest = key] = answer.keys;
    if (answer.place === 'HERE' || answer.place === 'FROZEN') found.get(holder)?.add(newest);
    else if (answer.place === 'LEFT' && known.size < known.add(newest).size) open.push(newest);
  };
  while (open.length > 0 && silent === undefined && [...found.values()].every(({ size }) => size <= NAMED_MAX))
    await Promise.all(open.splice(0, NAMED_MAX).flatMap((key) => [...askers].map(([holder, locate]) => look(key, holder, locate))));
  const [holder, copies] = [...found].find(([, { size }]) => size > 0) ?? [];
  if (holder === undefined || copies === undefined) return silent && refuseUnsure(silent, returning);
  const named = [...copies].slice(0, NAMED_MAX).join(' ');
  return refuse(
    status.FAILED_PRECONDITION,
    `${nameOf(holder)} has copies of instances that went on at the source of their move, so they would run twice. Cancel each with ` +
      `'millrace cancel KEY --address ${holder.addresses[0]}', and try again: ${named}${copies.size > NAMED_MAX ? ' and more' : ''}`,
  );
}

function refuseUnsure(silent: FleetEntry, returning: FleetEntry): Refusal {
  const remedy = silent === returning ? 'try again' : `bring it back. ${lastResort(`lost ${silent.id}`)}`;
  return refuse(
    status.UNAVAILABLE,
    `not all partitions of ${nameOf(silent)} answer, so nobody knows whether cluster ${returning.id} has copies of moved instances: ${remedy}`,
  );
}
