/** Keeps a cluster that was given up during a move from bringing back instances that run elsewhere. */
import { entryOf, type FleetEntry, isLinked } from '../../../core/protocol/fleet-list.ts';
import { clusterOfKey } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Inspection, MemberCluster } from '../service/cluster-link.ts';
import { type Refusal, refuse } from '../service/refusal.ts';
import type { Clusters } from './clusters.ts';
import { nameOf } from './member-checks.ts';
import type { Survey } from './survey.ts';

/** So many keys are named. The status of a call has room for a few kilobytes. */
const NAMED_MAX = 100;

/** Why a lost or removed cluster cannot return yet. It may be the target of a released move, or its source. */
export async function refuseReturn(clusters: Clusters, survey: Survey, entry: FleetEntry): Promise<Refusal | undefined> {
  const { list } = survey.fleet;
  const inspect = (cluster: MemberCluster): Promise<Inspection | Refusal> => cluster.inspect({ withKeys: true });
  const returning = await (entryOf(list, entry.id) === undefined ? clusters.visit(entry, inspect) : inspect(clusters.of(entry)));
  if (isProblem(returning)) return refuse(status.UNAVAILABLE, `${nameOf(entry)} does not answer (${returning.problem})`);
  if (returning.report.silentPartitions.length > 0) return refuseUnsure(entry, entry);
  if (returning.arrivals.length + returning.releasedMoves.length === 0) return undefined;
  const others = new Map<FleetEntry, Inspection>();
  const ask = async (other: FleetEntry): Promise<void> => {
    const seen = isProblem(survey.identified(other)) ? undefined : await inspect(clusters.of(other));
    if (seen !== undefined && !isProblem(seen)) others.set(other, seen);
  };
  await Promise.all(list.clusters.filter((other) => other.id !== entry.id && isLinked(other)).map(ask));
  for (const id of new Set(returning.arrivals.map(({ moveKey }) => clusterOfKey(BigInt(moveKey))))) {
    const source = entryOf(list, id);
    if (source === undefined || id === entry.id || !isLinked(source)) continue;
    const report = others.get(source)?.report;
    if (report === undefined || report.silentPartitions.length > 0) return refuseUnsure(source, entry);
    if (report.listVersion < list.version) return refuse(status.ABORTED, `${nameOf(source)} does not have the newest list yet: try again`);
  }
  const released = [...others.values()].flatMap(({ releasedMoves }) => releasedMoves);
  const refusals = [...others].map(([other, seen]) => refuseCopies(other, seen, returning.releasedMoves));
  return refuseCopies(entry, returning, released) ?? refusals.find((refusal) => refusal !== undefined);
}

function refuseCopies(holder: FleetEntry, { arrivals }: Inspection, releasedMoves: readonly string[]): Refusal | undefined {
  const released = new Set(releasedMoves);
  const keys = arrivals.filter(({ moveKey }) => released.has(moveKey)).map(({ instanceKey }) => instanceKey);
  if (keys.length === 0) return undefined;
  const more = keys.length > NAMED_MAX ? ` and ${keys.length - NAMED_MAX} more` : '';
  return refuse(
    status.FAILED_PRECONDITION,
    `${nameOf(holder)} has copies of instances that went on at the source of their move, so they would run twice. Cancel each with ` +
      `'millrace cancel KEY --address ${holder.addresses[0]}', and repeat this command: ${keys.slice(0, NAMED_MAX).join(' ')}${more}`,
  );
}

function refuseUnsure(silent: FleetEntry, returning: FleetEntry): Refusal {
  const cure = silent === returning ? 'try again' : `bring it back, or run 'millrace clusters lost ${silent.id}'`;
  return refuse(
    status.UNAVAILABLE,
    `not all partitions of ${nameOf(silent)} answer, so nobody knows whether cluster ${returning.id} has copies of moved instances: ${cure}`,
  );
}
