/**
 * The gRPC service Fleet of a broker or gateway, with which operators found a fleet and change its list of clusters. Only one cluster, the
 * *home*, may change the list. Any cluster serves the calls: it surveys the others, checks the change, and sends the command to the home.
 */

import type { AddClusterResponse, ClusterSpec, ListClustersResponse } from '@millrace/proto/v1/fleet';
import { furthestOf } from '../../../core/engine/fleet/schedule-copy.ts';
import type { CommandIntent } from '../../../core/protocol/command-intents.ts';
import { entryOf, type FleetEntry, type FleetList } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { status } from '../../../core/protocol/status.ts';
import { jumpFrom } from '../../downstream/restore/jump.ts';
import { Backoff } from '../../platform/backoff.ts';
import type { Platform } from '../../platform/platform.ts';
import { sleep } from '../../platform/timers.ts';
import { listMessage } from '../fleet/fleet-list.ts';
import { lastResort, replacementOf } from '../fleet/remedies.ts';
import type { Fleet, Inspection, MemberCluster } from '../service/context/cluster-link.ts';
import type { FleetService, ListAfterwards } from '../service/context/fleet-service.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { refuseCopy, refuseForce, refuseLoss, refuseRemoval } from './change-checks.ts';
import type { Clusters } from './clusters.ts';
import { found, foundAlone } from './founding.ts';
import { candidateOf, refuseSameId, refuseSpec, refuseWeight } from './joining.ts';
import { joinProblem, nameOf } from './member-checks.ts';
import { adoptCommand, changeCommand, fleetCommand } from './member-cluster.ts';
import { refuseReturn } from './returning-copies.ts';
import { Survey } from './survey.ts';

/** A change is tried again for so long while the list or its home changes. Milliseconds. */
const RETRY_MS_MAX = 3_000;
/** How long a caller waits for clusters to become active. Milliseconds. */
const JOIN_MS_MAX = 10_000;
/** Between two tries of a change, in milliseconds. */
const RETRY_PAUSE_MS = 200;
const JOIN_POLLS = { firstMs: 50, maxMs: 500 };

type Requester = Parameters<FleetService['listClusters']>[1];
/** Returns the command for the home; undefined if nothing is to do. */
type Plan = (survey: Survey) => Promise<AnyCommand | Refusal | undefined> | AnyCommand | Refusal | undefined;

const NO_FLEET = refuse(status.FAILED_PRECONDITION, "this cluster is in no fleet: 'millrace proxy --clusters ADDRESS,ADDRESS' founds one");

export class BrokerFleet implements FleetService {
  readonly #clusters: Clusters;
  readonly #platform: Pick<Platform, 'clock' | 'timers' | 'random'>;

  constructor(clusters: Clusters, platform: Pick<Platform, 'clock' | 'timers' | 'random'>) {
    this.#clusters = clusters;
    this.#platform = platform;
  }

  listClusters: FleetService['listClusters'] = async ({ localOnly }) => {
    const own = await this.#clusters.own.inspect();
    if (isProblem(own)) return own;
    if (localOnly || own.fleet === undefined)
      return { list: own.fleet && listMessage(own.fleet.list), reports: [own.report], health: [], fromProxy: false };
    return listOf(await Survey.of(this.#clusters, own.fleet));
  };

  foundFleet: FleetService['foundFleet'] = async ({ clusters: specs }) => {
    const founded = await found(this.#clusters, specs, this.#platform.random);
    return isProblem(founded) ? founded : { list: listMessage(await this.#whenActive(founded.fleet.list, founded.ids)) };
  };

  addCluster: FleetService['addCluster'] = ({ cluster }, requester) =>
    cluster === undefined
      ? Promise.resolve(refuse(status.INVALID_ARGUMENT, 'the request names no cluster'))
      : this.#add(cluster, requester);

  setClusterWeight: FleetService['setClusterWeight'] = async ({ clusterId: id, weight }, requester) =>
    refuseWeight(weight) ?? (await this.#simpleChange('WEIGH', { id, weight }, requester));

  drainCluster: FleetService['drainCluster'] = ({ clusterId: id }, requester) => this.#simpleChange('DRAIN', { id }, requester);

  declareClusterLost: FleetService['declareClusterLost'] = async ({ clusterId: id, abandonArchive }, requester) => {
    const plan: Plan = ({ fleet: { list } }) => (abandonArchive ? undefined : refuseLoss(list, id)) ?? changeCommand('LOSE', list, { id });
    return afterwards(await this.#change(requester, plan));
  };

  activateCluster: FleetService['activateCluster'] = async ({ clusterId: id }, requester) => {
    const changed = await this.#change(requester, async (survey) => {
      const { list } = survey.fleet;
      const entry = entryOf(list, id);
      if (entry === undefined || entry.isForeign) return changeCommand('ACTIVATE', list, { id });
      const seen = survey.identified(entry);
      if (isProblem(seen)) return seen;
      const timeline = Number(seen.report.timeline);
      const copies = entry.state === 'lost' ? await refuseReturn(this.#clusters, survey, entry) : undefined;
      return copies ?? (await refuseCopy(this.#clusters, entry, timeline)) ?? changeCommand('ACTIVATE', list, { id, timeline });
    });
    return isProblem(changed) ? changed : { list: listMessage(await this.#whenActive(changed.list, [id])) };
  };

  removeCluster: FleetService['removeCluster'] = async ({ clusterId: id, confirmEmpty }, requester) => {
    const changed = await this.#change(requester, async (survey) => {
      const { list } = survey.fleet;
      const entry = entryOf(list, id);
      const refusal = entry && refuseRemoval(survey, entry, confirmEmpty);
      if (entry === undefined || refusal !== undefined) return refusal;
      // Instances of a drained cluster may run on elsewhere. The home inherits the record of the moves that this cluster gave up, to detect
      // copies if their targets return.
      const [seen] = entry.state === 'draining' ? await this.#details(survey, [entry]) : [];
      return changeCommand('REMOVE', list, { id }, { releasedMoves: seen?.releasedMoves ?? [] });
    });
    return afterwards(changed);
  };

  forceHome: FleetService['forceHome'] = async ({ clusterId: id, alone }, { caller }) => {
    if (alone === true) return afterwards(await foundAlone(this.#clusters.own, id, this.#platform.random));
    const survey = await this.#survey();
    if (isProblem(survey)) return survey;
    const { list, succession, knownRevision } = survey.fleet;
    const entry = entryOf(list, id);
    if (entry === undefined) return refuse(status.NOT_FOUND, `the fleet has no cluster ${id}: 'millrace clusters' lists them`);
    const seen = survey.identified(entry);
    if (isProblem(seen)) return seen;
    const refusal = (await refuseCopy(this.#clusters, entry, Number(seen.report.timeline))) ?? refuseForce(survey, entry, seen);
    if (refusal !== undefined) return refusal;
    // The former home may have issued definition keys that nobody else has seen, so the new one jumps ahead, as after a restore.
    const nowMs = this.#platform.clock.nowMs();
    const highest = Math.max(knownRevision, ...survey.members().map((member) => member.seen.fleet?.knownRevision ?? 0));
    // The home copies the due dates of its timer start events to the others. Another cluster may have a later copy than the new home.
    const others = list.clusters.filter((one) => one !== entry);
    const schedule = furthestOf(...(await this.#details(survey, others)).map(({ fleet }) => fleet?.schedule ?? []));
    const command = fleetCommand('FORCE', { list, succession, schedule, revision: jumpFrom(highest, { nowMs, newestMs: nowMs }) });
    const forced = await this.#clusters.of(entry).submit({ ...command, actor: caller?.name });
    if (!isProblem(forced)) await this.#spread(survey, forced);
    return afterwards(forced);
  };

  async #add(spec: ClusterSpec, requester: Requester): Promise<AddClusterResponse | Refusal> {
    const candidate = refuseSpec(spec) ?? (await candidateOf(this.#clusters, spec));
    if (isProblem(candidate)) return candidate;
    let { entry } = candidate;
    const changed = await this.#change(requester, async (survey) => {
      const { list } = survey.fleet;
      const isAtAddress = ({ addresses }: FleetEntry): boolean => addresses.some((address) => entry.addresses.includes(address));
      if (entry.isForeign) entry = { ...entry, id: list.clusters.find((one) => one.isForeign && isAtAddress(one))?.id ?? entry.id };
      const known = entryOf(list, entry.id);
      const isSame =
        known?.isForeign === entry.isForeign && (known.identity === '' ? isAtAddress(known) : known.identity === entry.identity);
      if (known !== undefined && !isSame) return isAtAddress(known) ? refuseOther(known, entry, list) : refuseSameId(known, entry);
      const home = entryOf(list, list.homeId);
      if (known !== undefined && known === home && !isAtAddress(home) && isProblem(survey.identified(home))) return refuseMovedHome(entry);
      if (known === undefined && candidate.seen !== undefined && home !== undefined) {
        const atHome = await this.#clusters.of(home).inspect({ withDefinitions: true });
        const problem = isProblem(atHome) ? undefined : joinProblem(entry, candidate.seen, atHome);
        if (isProblem(atHome)) return homeFailure(home, atHome);
        if (problem !== undefined) return refuse(status.FAILED_PRECONDITION, problem);
        const copies = candidate.seen.fleet === undefined ? undefined : await refuseReturn(this.#clusters, survey, entry);
        if (copies !== undefined) return copies;
      }
      return changeCommand('ADD', list, { ...entry, site: entry.site || (known?.site ?? '') });
    });
    return isProblem(changed) ? changed : { list: listMessage(await this.#whenActive(changed.list, [entry.id])), clusterId: entry.id };
  }

  /** Asks those of the clusters that have answered again, with keys. */
  async #details(survey: Survey, entries: readonly FleetEntry[]): Promise<readonly Inspection[]> {
    const answering = entries.filter((entry) => !isProblem(survey.member(entry)));
    const answers = await Promise.all(answering.map((entry) => this.#clusters.of(entry).inspect({ withKeys: true })));
    return answers.flatMap((seen) => (isProblem(seen) ? [] : seen));
  }

  async #simpleChange(
    intent: CommandIntent<'FLEET'>,
    cluster: Partial<FleetEntry>,
    requester: Requester,
  ): Promise<ListAfterwards | Refusal> {
    return afterwards(await this.#change(requester, ({ fleet }) => changeCommand(intent, fleet.list, cluster)));
  }

  async #survey(): Promise<Survey | Refusal> {
    const own = await this.#clusters.own.inspect();
    if (isProblem(own)) return own;
    return own.fleet === undefined ? NO_FLEET : await Survey.of(this.#clusters, own.fleet);
  }

  async #change(requester: Requester, plan: Plan): Promise<Fleet | Refusal> {
    const endMs = this.#platform.clock.monotonicMs() + RETRY_MS_MAX;
    for (;;) {
      const result = await this.#tryChange(requester, plan);
      if (!isProblem(result) || result.code !== status.ABORTED) return result;
      if (this.#platform.clock.monotonicMs() >= endMs) return { ...result, code: status.FAILED_PRECONDITION };
      await sleep(this.#platform.timers, RETRY_PAUSE_MS);
    }
  }

  /** ABORTED: it may succeed with the next list. */
  async #tryChange({ caller }: Requester, plan: Plan): Promise<Fleet | Refusal> {
    const survey = await this.#survey();
    if (isProblem(survey)) return survey;
    const command = await plan(survey);
    const home = entryOf(survey.fleet.list, survey.fleet.list.homeId);
    if (command === undefined || home === undefined) return survey.fleet;
    if (isProblem(command)) return command;
    const seen = survey.member(home);
    if (isProblem(seen)) return homeFailure(home, seen);
    const changed = await this.#clusters.of(home).submit({ ...command, actor: caller?.name });
    if (!isProblem(changed)) return await this.#spread(survey, changed);
    const name = changed.reason?.name;
    return name === 'NOT_HOME' || name === 'FLEET_CHANGED' ? { ...changed, code: status.ABORTED } : changed;
  }

  /** Brings a list to the clusters that answer, so that it is in force when the caller gets its answer. The others fetch it later. */
  async #spread(survey: Survey, changed: Fleet): Promise<Fleet> {
    const others = survey.fleet.list.clusters.filter((entry) => entry.id !== changed.list.homeId && !isProblem(survey.identified(entry)));
    const adopt = (cluster: MemberCluster): Promise<unknown> => cluster.submit(adoptCommand(changed));
    // The shared channel to a removed cluster is closed, so that cluster gets a temporary one.
    const isListed = ({ id }: FleetEntry): boolean => id === this.#clusters.own.id || entryOf(changed.list, id) !== undefined;
    await Promise.all(others.map((entry) => (isListed(entry) ? adopt(this.#clusters.of(entry)) : this.#clusters.visit(entry, adopt))));
    return changed;
  }

  /** Resolves with the home's list when none of these clusters is joining and all have that list, or when the time is over. */
  async #whenActive(first: FleetList, ids: readonly number[]): Promise<FleetList> {
    const endMs = this.#platform.clock.monotonicMs() + JOIN_MS_MAX;
    const isJoining = (list: FleetList): boolean => ids.some((id) => entryOf(list, id)?.state === 'joining');
    const home = entryOf(first, first.homeId);
    if (home === undefined || !isJoining(first)) return first;
    const last = await this.#clusters.visit(home, async (cluster) => {
      const backoff = new Backoff(JOIN_POLLS, this.#platform.random);
      for (;;) {
        const seen = await cluster.inspect();
        const fleet = isProblem(seen) || seen.fleet?.list.fleetId !== first.fleetId ? undefined : seen.fleet;
        if (fleet === undefined || !isJoining(fleet.list) || this.#platform.clock.monotonicMs() >= endMs) return fleet;
        await sleep(this.#platform.timers, backoff.nextMs());
      }
    });
    if (last === undefined) return first;
    const members = last.list.clusters.filter(({ id, state, isForeign }) => ids.includes(id) && state === 'active' && !isForeign);
    await Promise.all(members.map((entry) => this.#clusters.visit(entry, (cluster) => cluster.submit(adoptCommand(last)))));
    return last.list;
  }
}

function afterwards(changed: Fleet | Refusal): ListAfterwards | Refusal {
  return isProblem(changed) ? changed : { list: listMessage(changed.list) };
}

/** Refuses to add a cluster at the addresses of the listed cluster `known`, when it has other data or differs in being foreign. */
function refuseOther(known: FleetEntry, { isForeign }: FleetEntry, { homeId }: FleetList): Refusal {
  const [kind, flag] = known.isForeign ? ['foreign', 'with'] : ['not foreign', 'without'];
  return refuse(
    status.FAILED_PRECONDITION,
    known.isForeign === isForeign
      ? `${nameOf(known)} is not the cluster that has joined: run ${replacementOf(known.id, homeId)}`
      : `${nameOf(known)} is in the list already, and is ${kind}: add it ${flag} --foreign to change its addresses, or drain and remove it first`,
  );
}

/** Only the home changes the list, and the others reach it at the addresses that the list has. */
function refuseMovedHome({ id, addresses: [address] }: FleetEntry): Refusal {
  return refuse(
    status.FAILED_PRECONDITION,
    `cluster ${id} is the home, and must enter its new address itself: run 'millrace clusters add ${address} --address ${address}'`,
  );
}

function homeFailure(home: FleetEntry, { code, problem }: Refusal): Refusal {
  const remedy = code === status.UNAVAILABLE ? `: bring it back. ${lastResort('force-home ID')}, and names its successor` : '';
  return refuse(code, `the list is changed by cluster ${home.id}, the home, but ${problem}${remedy}`);
}

function listOf(survey: Survey): ListClustersResponse {
  const { list } = survey.fleet;
  const members = list.clusters.filter(({ isForeign }) => !isForeign);
  return {
    list: listMessage(list),
    reports: members.flatMap((entry) => {
      const seen = survey.identified(entry);
      return isProblem(seen) ? [] : seen.report;
    }),
    health: members.map((entry) => {
      const seen = survey.member(entry);
      return { clusterId: entry.id, reachable: !isProblem(seen), problem: isProblem(seen) ? seen.problem : '' };
    }),
    fromProxy: false,
  };
}
