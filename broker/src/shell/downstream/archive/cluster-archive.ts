/**
 * Operations on the archive (the continuous backup) of a whole cluster: status, backup on demand, and waiting until everything is archived.
 * Each partition's leader writes its own part of the archive, so any broker or gateway does these by requests to the leaders.
 *
 * A base is a full copy of a partition's state. A timeline is one unbroken history of the cluster: each restore begins a new one.
 */
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { PeerRequests } from '../../cluster/peers/peer-requests.ts';
import { type Cancel, sleep, type Timers } from '../../platform/timers.ts';
import type { Activity } from './pace.ts';
import type { Archiver } from './writing/archiver.ts';
import type { ArchiveStatus, TakenBase } from './writing/partition-archiver.ts';

/** Limits of the wait for a broker's status, and for a base of any size. In milliseconds. */
const STATUS_MS_MAX = 1_000;
const BASE_MS_MAX = 6 * 3_600_000;
/** Longest wait for a leader's answer to {@link ClusterArchive.barrier}, in milliseconds. */
const BARRIER_MS_MAX = 8_000;
/** Longest wait for {@link ClusterArchive.takeOver}, which first watches that nobody writes other timelines. In milliseconds. */
const TAKEOVER_MS_MAX = 45_000;
/** Tries of one backup while leaders change, and the pause before the next one in milliseconds. */
const BACKUP_TRIES_MAX = 10;
const ELECTION_PAUSE_MS = 1_000;
/** So often a broker without new records asks whether the others have some, in milliseconds. */
const ACTIVITY_MS = 1_000;

/** The status of a partition's archive, and the broker that has reported it. */
export type LeaderStatus = ArchiveStatus & { readonly nodeId: number };

export interface Backup {
  /** All partitions can be restored to this time. Milliseconds since 1970. */
  readonly timeMs: number;
  readonly bases: readonly TakenBase[];
}

export interface ClusterArchiveParts {
  readonly requests: PeerRequests;
  readonly timers: Timers;
  /** This broker's archiver. Undefined for a gateway, and without `--archive`. */
  readonly own: Archiver | undefined;
  /** The ids of the live brokers, this one included. */
  nodeIds(): readonly number[];
  partitionCount(): number;
}

export class ClusterArchive {
  readonly #parts: ClusterArchiveParts;

  constructor(parts: ClusterArchiveParts) {
    const { requests, own } = parts;
    this.#parts = parts;
    requests.answer('archiveStatus', async () => ({
      isOn: own !== undefined,
      partitions: own?.status().filter(({ isLeader }) => isLeader) ?? [],
      quietMs: own?.activity.ownQuietMs,
    }));
    if (own === undefined) return;
    requests.answer('archiveBarrier', async (_, { partitionId }) => (await own.barrier(partitionId)) ?? {});
    requests.answer('archiveTakeover', async () => ({ refusal: await own.takeOver() }));
    requests.answer('takeBase', (_, { partitionId }) => own.backUp(partitionId));
    requests.answer('archiveUpTo', async (_, { partitionId, timeMs, partitionCount: count }) => {
      return (await (count === undefined ? own.confirm(partitionId, timeMs) : own.confirmShared(partitionId, timeMs, count))) ?? {};
    });
  }

  /**
   * Polls the other brokers for their last activity, until it is canceled. An idle broker writes to the archive rarely. But a time can only
   * be restored if every partition has confirmed it, so quiet partitions must keep up their pace while any other one is busy.
   */
  watchActivity(activity: Activity): Cancel {
    const { requests, timers, nodeIds } = this.#parts;
    const ask = async (nodeId: number): Promise<void> => {
      const answer = await requests.ask(String(nodeId), 'archiveStatus', {}, STATUS_MS_MAX);
      // A broker of an older release sends no `quietMs`, so it counts as busy.
      if (!isProblem(answer) && answer.isOn) activity.noteOther(answer.quietMs ?? 0);
    };
    const look = (): void => {
      const brokers = activity.ownQuietMs < ACTIVITY_MS ? [] : nodeIds();
      if (brokers.length > 1) for (const nodeId of brokers) void ask(nodeId);
      cancel = timers.schedule(ACTIVITY_MS, look);
    };
    let cancel = timers.schedule(ACTIVITY_MS, look);
    return () => cancel();
  }

  /** One entry for each partition, by id; none if no broker has an archive. `nodeId` is -1 if nobody archives it. */
  async status(): Promise<readonly LeaderStatus[]> {
    const { requests, nodeIds, partitionCount } = this.#parts;
    const ask = async (nodeId: number) => {
      const answer = await requests.ask(String(nodeId), 'archiveStatus', {}, STATUS_MS_MAX);
      return isProblem(answer) || !answer.isOn ? [] : [answer.partitions.map((status) => ({ ...status, nodeId }))];
    };
    const brokers = (await Promise.all(nodeIds().map(ask))).flat();
    if (brokers.length === 0) return [];
    // A former leader may not know of its successor yet, so two brokers can report one partition. The fresher report wins.
    const reported = brokers.flat().sort((left, right) => left.ageMs - right.ageMs);
    return Array.from({ length: partitionCount() }, (_, index) => {
      const partitionId = index + 1;
      return reported.find((status) => status.partitionId === partitionId) ?? notArchived(partitionId);
    });
  }

  /**
   * Takes a base of each partition. Resolves when each leader has seen in the store that the time of the last one can be restored.
   * It begins again when leaders have changed meanwhile, as they do for some seconds after any restart.
   */
  async backUp(): Promise<Backup | Problem> {
    let leaders = await this.status();
    for (let tries = 1; ; tries++) {
      const result = await this.#backUpAt(leaders);
      if (!isProblem(result) || leaders.length === 0 || tries === BACKUP_TRIES_MAX) return result;
      await sleep(this.#parts.timers, ELECTION_PAUSE_MS);
      const asked = leaders;
      leaders = await this.status();
      if (leaders.every(({ nodeId }, index) => nodeId === asked[index]?.nodeId)) return result;
    }
  }

  /**
   * Resolves when everything that the cluster has processed before this call is archived, so that no promotion of a standby can lose it.
   * Otherwise it resolves with the reason. It asks all partitions, because a restore drops a command whose cause in another partition is
   * not archived.
   */
  async barrier(): Promise<Problem | undefined> {
    const leaders = await this.status();
    if (leaders.length === 0) return { problem: 'no broker with an archive answers' };
    const missing = leaders.find(({ nodeId }) => nodeId < 0);
    if (missing !== undefined) return failed(missing.partitionId, missing);
    const passed = await ofAll(leaders, (member, partitionId) =>
      this.#parts.requests.ask(member, 'archiveBarrier', { partitionId }, BARRIER_MS_MAX),
    );
    return isProblem(passed) ? passed : undefined;
  }

  /**
   * Records in the archive that this restored cluster replaces the other timelines, before it resumes work. Resolves with a problem only if
   * the cluster must not be resumed.
   */
  async takeOver(): Promise<Problem | undefined> {
    const { requests, timers } = this.#parts;
    const leader = (await this.status()).find(({ nodeId }) => nodeId >= 0);
    if (leader === undefined) return undefined;
    // A request from a broker to itself has no time-out, so this sets one.
    const answer = await new Promise<{ readonly refusal?: string | undefined } | Problem>((resolve) => {
      const cancel = timers.schedule(TAKEOVER_MS_MAX, () => resolve({}));
      void requests.ask(String(leader.nodeId), 'archiveTakeover', {}, TAKEOVER_MS_MAX).then(resolve).finally(cancel);
    });
    return isProblem(answer) || answer.refusal === undefined ? undefined : { problem: answer.refusal };
  }

  async #backUpAt(leaders: readonly LeaderStatus[]): Promise<Backup | Problem> {
    const { requests } = this.#parts;
    if (leaders.length === 0)
      return { problem: 'no broker has an archive: start all brokers with --archive FOLDER or --archive s3://bucket/prefix' };
    const missing = leaders.find(({ nodeId }) => nodeId < 0);
    if (missing !== undefined) return failed(missing.partitionId, missing);
    const bases = await ofAll(leaders, (member, partitionId) => requests.ask(member, 'takeBase', { partitionId }, BASE_MS_MAX));
    if (isProblem(bases)) return bases;
    const timeMs = Math.max(...bases.map((base) => base.timeMs));
    const reached = await ofAll(leaders, (member, partitionId) =>
      requests.ask(member, 'archiveUpTo', { partitionId, timeMs }, BASE_MS_MAX),
    );
    if (isProblem(reached)) return reached;
    // Each leader has seen only its own partition, and the brokers may use different stores by mistake. So one leader checks them all.
    const shared = await ofAll(leaders.slice(0, leaders.length > 1 ? 1 : 0), (member, partitionId) =>
      requests.ask(member, 'archiveUpTo', { partitionId, timeMs, partitionCount: leaders.length }, BASE_MS_MAX),
    );
    return isProblem(shared) ? shared : { timeMs, bases };
  }
}

/** Asks all leaders at once. Resolves with their answers, or with the first problem. */
async function ofAll<Answer extends object>(
  leaders: readonly LeaderStatus[],
  ask: (member: string, partitionId: number) => Promise<Answer | Problem>,
): Promise<readonly Answer[] | Problem> {
  const answers = await Promise.all(leaders.map(({ nodeId, partitionId }) => ask(String(nodeId), partitionId)));
  for (const [index, answer] of answers.entries()) if (isProblem(answer)) return failed(index + 1, answer);
  return answers as Answer[];
}

function failed(partitionId: number, { problem }: Problem): Problem {
  return { problem: `partition ${partitionId} is not backed up: ${problem}` };
}

function notArchived(partitionId: number): LeaderStatus {
  const problem = 'it has no leader that answers, or its leader runs without --archive';
  return { partitionId, nodeId: -1, isLeader: false, ageMs: 0, isRestorable: false, baseMs: 0, gaps: 0, problem };
}

declare module '../../cluster/peers/requests.ts' {
  interface Exchanges {
    archiveStatus: Exchange<
      Empty,
      { readonly isOn: boolean; readonly partitions: readonly ArchiveStatus[]; readonly quietMs?: number | undefined }
    >;
    takeBase: Exchange<OfPartition, TakenBase>;
    archiveUpTo: Exchange<OfPartition & { readonly timeMs: number; readonly partitionCount?: number }, Empty>;
    archiveTakeover: Exchange<Empty, { readonly refusal?: string | undefined }>;
    archiveBarrier: Exchange<OfPartition, Empty>;
  }
}
