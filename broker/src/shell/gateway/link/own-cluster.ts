/**
 * The cluster of this broker or gateway, as its fleet sees it. It merges the reports of all partition leaders into one, submits changes of
 * the fleet's list to partition 1, and passes commands of other clusters to their leaders.
 */

import type { ClusterReport } from '@millrace/proto/v1/fleet';
import { withinLimits } from '../../../core/engine/fleet/business-ids.ts';
import { type ReportDetails, SCHEDULE_NAMES_MAX } from '../../../core/engine/fleet/report.ts';
import { entryOf } from '../../../core/protocol/fleet-list.ts';
import type { PlaceFindings } from '../../../core/protocol/message-places.ts';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { HELD_HASHES_MAX } from '../../../core/protocol/routing-key-owner.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Member } from '../../cluster/member.ts';
import type { Timers } from '../../platform/timers.ts';
import { pausedProblem } from '../fleet/remedies.ts';
import type { Fleet, Inspection, LinkAddress, MemberCluster } from '../service/context/cluster-link.ts';
import { type Refusal, recordOrRefusal, refuse } from '../service/requests/refusal.ts';
import { type Located, locateInCluster } from '../service/routing/moved-keys.ts';
import { answersOf, scatter } from '../service/routing/scatter.ts';
import { asksForMuch, type LeaderReport, newestOf } from './member-cluster.ts';
import type { OutputCommit } from './output-commit.ts';
import { highestOf } from './utilization.ts';

/** A leader that is slower is left out of a report, so that the cluster does not seem silent. Milliseconds. */
const REPORT_MS = 400;
/** Time-out of the query for a broker's process id, in milliseconds. */
const PROCESS_MS = 1_000;
/** Time-out of all else, in milliseconds. */
const ANSWER_MS = 4_000;

const NO_DETAILS = { keys: [], definitions: [], digest: '', startEvents: [] };

export class OwnCluster implements MemberCluster {
  readonly id: number;
  readonly #member: Member;
  readonly #timers: Timers;
  readonly #output: OutputCommit | undefined;

  /** `output` is undefined without an archive. */
  constructor(id: number, member: Member, timers: Timers, output: OutputCommit | undefined) {
    this.id = id;
    this.#member = member;
    this.#timers = timers;
    this.#output = output;
  }

  /** The gateway of this member. */
  get address(): string {
    return this.#member.addresses.gateway;
  }

  async inspect(asked: Partial<ReportDetails> = {}): Promise<Inspection | Refusal> {
    const details = { withKeys: false, withDefinitions: false, withStartEvents: false, ...asked };
    const { usable, requests, replicas, clusterIdentity, addresses } = this.#member;
    const isDetailed = asksForMuch(details);
    const ids = usable.all.map(({ id }) => id);
    const leaders = new Set(ids.flatMap((id) => this.#leaderOf(id) ?? []));
    const replies = await scatter<string, readonly LeaderReport[], Problem>([...leaders], (leader) =>
      requests.ask(leader, 'fleetReports', details, isDetailed ? ANSWER_MS : REPORT_MS),
    );
    // A former leader may not know of its successor yet.
    const all = answersOf(replies)
      .flat()
      .sort((left, right) => right.term - left.term);
    const reports = ids.flatMap((id) => all.find(({ partitionId }) => partitionId === id) ?? []);
    const first = reports.find(({ partitionId }) => partitionId === 1);
    const fleet = first === undefined ? newestOf(reports.map((report) => report.fleet)) : first.fleet;
    if (reports.length === 0)
      return refuse(status.UNAVAILABLE, 'no partition of the cluster has a leader that answers', { name: 'NO_LEADERS' });
    if (first === undefined && (isDetailed || fleet === undefined))
      return refuse(status.UNAVAILABLE, 'partition 1 has no leader that answers');
    const { keys, definitions, digest, startEvents } = first ?? NO_DETAILS;
    const held = heldOf(reports, ids.length);
    const others = this.#member.otherBrokers().map(({ gatewayAddress }) => gatewayAddress);
    return {
      report: { ...this.#reportOf(ids, reports, fleet, first), settledEra: held.heldHashes.length === 0 ? held.searchedEra : 0 },
      ...held,
      ...findingsOf(reports, ids.length),
      fleet,
      origin: clusterIdentity ?? replicas.folder?.id ?? '',
      addresses: others.length === 0 ? [] : [addresses.gateway, ...others].filter((address) => address !== ''),
      leaders: reports.map(({ partitionId, term }) => `${partitionId}:${term}`).join(),
      owedClusters: [...new Set(reports.flatMap(({ owed }) => owed))],
      settings: first?.settings ?? {},
      releasedMoves: reports.flatMap(({ releasedMoves = [] }) => releasedMoves),
      arrivals: reports.flatMap(({ arrivals = [] }) => arrivals),
      businessIds: withinLimits(reports.flatMap(({ businessIds = [] }) => businessIds)),
      scheduleCount: reports.reduce((total, { scheduleCount = 0 }) => total + scheduleCount, 0),
      scheduleNames: reports.flatMap(({ scheduleNames = [] }) => scheduleNames).slice(0, SCHEDULE_NAMES_MAX),
      failedRuns: reports.reduce((total, { failedRuns = 0 }) => total + failedRuns, 0),
      keys,
      definitions,
      digest,
      startEvents,
    };
  }

  async submit(command: AnyCommand): Promise<Fleet | Refusal> {
    const answer = await this.#submit(command);
    if (command.valueType === 'FLEET' && command.intent === 'JOIN' && !isProblem(answer)) await this.#output?.archiveJoin();
    return answer;
  }

  #submit(command: AnyCommand): Promise<Fleet | Refusal> {
    const partition = this.#member.usable.all[0];
    if (partition?.id !== 1) return Promise.resolve(refuse(status.UNAVAILABLE, 'partition 1 is not open yet'));
    return new Promise((resolve) => {
      const cancel = this.#timers.schedule(ANSWER_MS, () => resolve(refuse(status.UNAVAILABLE, 'partition 1 has not answered in time')));
      // A cluster that is overloaded must still be drained, and must not fall behind with the deployments.
      void partition.submit(command, { exempt: true }).then((answer) => {
        cancel();
        const record = recordOrRefusal(answer);
        if (!isProblem(record)) resolve(record.value as Fleet);
        else resolve(answer.kind === 'record' ? refuse(record.code, answer.record.rejectionReason, record.reason) : record);
      });
    });
  }

  locate(keys: readonly bigint[]): Promise<Located | Refusal> {
    return locateInCluster(this.#member.usable.all, this.#timers, keys);
  }

  /** Hands commands of another cluster to the leader of their partition. */
  async carry(address: LinkAddress, commands: Buffer): Promise<object | Refusal> {
    const leader = this.#leaderOf(address.partitionId);
    if (leader === undefined) return refuse(status.UNAVAILABLE, `partition ${address.partitionId} has no leader`);
    const answer = await this.#member.requests.ask(leader, 'linkCommands', { address, commands: commands.toString('base64') }, ANSWER_MS);
    if (isProblem(answer)) return refuse(status.UNAVAILABLE, answer.problem);
    return answer.refusal === undefined ? {} : refuse(answer.refusal.code, answer.refusal.text);
  }

  async identify(nodeId: number): Promise<{ readonly processId: string } | Refusal> {
    const answer = await this.#member.requests.ask(String(nodeId), 'linkProcess', {}, PROCESS_MS);
    return isProblem(answer) ? refuse(status.UNAVAILABLE, `broker ${nodeId} does not answer: ${answer.problem}`) : answer;
  }

  /** Makes all partitions repeat their requests now, because another cluster may have lost them. */
  repeatRequests(): void {
    const { requests, usable } = this.#member;
    for (const leader of new Set(usable.all.flatMap(({ id }) => this.#leaderOf(id) ?? [])))
      void requests.ask(leader, 'linkReturned', {}, ANSWER_MS);
  }

  /**
   * The feature level. A new cluster begins at the level that all its members support. Old data is raised before any command is processed.
   */
  #levelOf({ level, isUsed }: LeaderReport): number {
    const { featureLevel } = this.#member.replicas;
    return isUsed ? Math.max(level, featureLevel.build.levels.min) : featureLevel.common;
  }

  #leaderOf(partitionId: number): string | undefined {
    const { replicas, nodeId } = this.#member;
    if (replicas.leading(partitionId) !== undefined) return String(nodeId);
    const claims = this.#member
      .otherBrokers()
      .flatMap((broker) =>
        broker.partitions.flatMap(({ id, role, term }) =>
          broker.alive && id === partitionId && role === 'leader' ? { broker, term } : [],
        ),
      );
    return claims.sort((left, right) => right.term - left.term)[0]?.broker.nodeId.toString();
  }

  #reportOf(
    ids: readonly number[],
    reports: readonly LeaderReport[],
    fleet: Fleet | undefined,
    first: LeaderReport | undefined,
  ): Omit<ClusterReport, 'settledEra'> {
    const sum = (read: (report: LeaderReport) => number): number => reports.reduce((total, report) => total + read(report), 0);
    const lowest = (read: (report: LeaderReport) => number | undefined): number => Math.min(...reports.map((report) => read(report) ?? 0));
    const silentPartitions = ids.filter((id) => !reports.some(({ partitionId }) => partitionId === id));
    const address = (fleet && entryOf(fleet.list, this.id)?.addresses[0]) ?? this.address;
    const paused = reports.some(({ isPaused }) => isPaused) ? [{ clusterId: this.id, text: pausedProblem(address), reason: 'PAUSED' }] : [];
    return {
      clusterId: this.id,
      identity: fleet?.identity ?? '',
      timeline: BigInt((first ?? fleet)?.timeline ?? 0),
      level: this.#levelOf(first ?? (reports[0] as LeaderReport)),
      partitionCount: ids.length,
      routedPartitionCount: lowest(({ routedCount }) => routedCount),
      silentPartitions,
      listVersion: lowest((report) => report.fleet?.list.version),
      revision: BigInt(lowest((report) => report.fleet?.revision)),
      instancesPerSecond: sum(({ instancesPerSecond }) => instancesPerSecond),
      backlog: BigInt(sum(({ backlog }) => backlog)),
      utilization: highestOf(reports.map(({ utilization }) => utilization)),
      left: {
        instances: BigInt(sum(({ instances }) => instances)),
        messages: BigInt(sum(({ bufferedMessages }) => bufferedMessages)),
        ids: BigInt(sum(({ requestIds }) => requestIds)),
        deliveries: BigInt(sum(({ deliveries }) => deliveries)),
        startTimers: BigInt(sum(({ startTimers }) => startTimers)),
        batchOperations: BigInt(sum(({ batchOperations }) => batchOperations)),
      },
      problems: [...(first?.problems ?? []), ...paused],
      ...(reports.some(({ hasArchive }) => hasArchive) && { hasArchive: true }),
      uninformedClusters: [
        ...new Set(reports.flatMap(({ behind, lacksSubscriptions }) => (lacksSubscriptions === true ? [...behind, this.id] : behind))),
      ],
    };
  }
}

/**
 * Merges the *strays*: correlation keys for which the cluster still holds messages or locks, although they now belong to other clusters.
 * They are known only when all partitions have finished their search.
 */
function findingsOf(reports: readonly LeaderReport[], partitionCount: number): PlaceFindings {
  const copyingClusters = [...new Set(reports.flatMap((report) => report.copyingClusters ?? []))];
  const hashes = new Set(reports.flatMap(({ strayHashes = [] }) => strayHashes));
  if (hashes.size > HELD_HASHES_MAX || reports.some(({ strays }) => strays === 'many'))
    return { strays: 'many', strayHashes: [], copyingClusters };
  if (reports.filter(({ strays }) => strays === 'listed').length < partitionCount) return { strays: '', strayHashes: [], copyingClusters };
  return { strays: 'listed', strayHashes: [...hashes].sort((left, right) => left - right), copyingClusters };
}

/**
 * Merges the hashes of the ids that this cluster holds although another one owns them now. They count only if all partitions have searched
 * in the same *era*, that is, with the same assignment of owners.
 */
function heldOf(reports: readonly LeaderReport[], partitionCount: number): Pick<Inspection, 'searchedEra' | 'heldHashes'> {
  const searchedEra = reports[0]?.searchedEra ?? 0;
  const isWhole = reports.length === partitionCount && reports.every((report) => report.searchedEra === searchedEra);
  const hashes = new Set(reports.flatMap(({ heldHashes }) => heldHashes));
  if (!isWhole || hashes.size > HELD_HASHES_MAX) return { searchedEra: 0, heldHashes: [] };
  return { searchedEra, heldHashes: [...hashes].sort((left, right) => left - right) };
}
