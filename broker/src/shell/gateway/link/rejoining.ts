/**
 * How a promoted standby replaces its former site in the fleet's list of clusters. Normally it asks the *home*, the cluster that changes
 * the list, to enter its addresses. If it was the home itself and may have lost data, it forces a new home. The leader of its partition 1
 * repeats these steps until the list names the standby.
 */
import type { State } from '../../../core/engine/state/state.ts';
import { entryOf, isLinked, isNewerList } from '../../../core/protocol/fleet-list.ts';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import { jumpFrom } from '../../downstream/restore/jump.ts';
import type { Fleet } from '../service/context/cluster-link.ts';
import type { Clusters } from './clusters.ts';
import { adoptCommand, fleetCommand } from './member-cluster.ts';
import { refuseReturn } from './returning-copies.ts';
import { Survey } from './survey.ts';

/** Whether the cluster of this state of partition 1 is a promoted standby that the list does not name yet. */
export function mustRejoin({ fleet, timeline }: State): boolean {
  return fleet.isRestored && !fleet.isSuperseded && timeline.lastRestore?.completeSince !== undefined;
}

/** Takes the next step. `addresses`: the gateways of the standby. */
export async function rejoin(clusters: Clusters, state: State, addresses: readonly string[], nowMs: number): Promise<Problem | undefined> {
  const { own } = clusters;
  const known = state.fleet.value as Fleet;
  const { position: timeline = 0, completeSince = 0 } = state.timeline.lastRestore ?? {};
  if (addresses.length === 0) return { problem: 'its gateway is not open yet' };
  const survey = await Survey.of(clusters, known);
  const { list, succession } = survey.fleet;
  const [entry, home] = [entryOf(list, own.id), entryOf(list, list.homeId)];
  const adopt = async (changed: Fleet | Problem): Promise<Problem | undefined> => {
    const adopted = isProblem(changed) ? changed : await own.submit(adoptCommand(changed));
    return isProblem(adopted) ? adopted : undefined;
  };
  if (survey.fleet !== known || entry === undefined || home === undefined) return adopt(survey.fleet);
  const place = { list, cluster: { ...entry, identity: known.identity, timeline, addresses }, timeline: completeSince };
  if (home === entry && completeSince > entry.timeline) {
    // The former home may have decided more than its standby knows, so the cluster with the newest deployments is forced to be the home.
    // Clusters that the list has without an identity are asked, too, because they may have joined meanwhile.
    const others = list.clusters.filter((one) => one !== entry && !one.isForeign && one.state !== 'lost');
    if (others.length > 0 && others.every((one) => isProblem(survey.identified(one))))
      return { problem: `it was the home, and no other cluster answers. If they are lost, run 'millrace clusters force-home ${own.id}'` };
    const members = survey
      .members()
      .flatMap((one) => (isLinked(one.entry) && one.seen.fleet ? { ...one.seen.fleet, entry: one.entry } : []));
    const [newer] = members.filter(({ revision }) => revision > known.revision).sort((left, right) => right.revision - left.revision);
    const revision = jumpFrom(Math.max(...[known, ...members].map(({ knownRevision }) => knownRevision)), { nowMs, newestMs: nowMs });
    const command = fleetCommand('FORCE', { ...place, succession, revision });
    return adopt(await clusters.of(newer?.entry ?? entry).submit(command));
  }
  const seen = home === entry ? undefined : survey.member(home);
  if (isProblem(seen)) return { problem: `it needs the home, but ${seen.problem}` };
  // The former site may have handed the home's role over just before its end. The next home asks for that list only at the former address,
  // so it is sent there.
  const told = seen && isNewerList(list, seen.fleet?.list) ? await clusters.of(home).submit(adoptCommand(known, timeline)) : undefined;
  if (isProblem(told)) return told;
  const copies = entry.state === 'lost' ? await refuseReturn(clusters, survey, place.cluster) : undefined;
  return copies ?? adopt(await clusters.of(home).submit(fleetCommand('RELOCATE', place)));
}
