/**
 * Guards against a second leader from a restored data folder. A replica that is the only member of its Raft group leads without an
 * election. If its data folder is an old copy, the group may have gained members since, or moved to other brokers. So a broker asks the
 * others for the newest change of members before it opens such a replica.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { membersOf } from '../../../core/raft/configuration.ts';
import { leftReplica } from '../../partition/replica/raft/forced-members.ts';
import { readRecord } from '../../partition/replica/raft/raft-file.ts';
import type { Platform } from '../../platform/platform.ts';
import { sleep } from '../../platform/timers.ts';
import type { PeerRequests } from '../peers/peer-requests.ts';

/** Longest wait for brokers that do not answer, and the pause between two queries. In milliseconds. */
const WAIT_MS_MAX = 2_000;
const PAUSE_MS = 50;

export interface SoleReplicasParts {
  readonly platform: Pick<Platform, 'clock' | 'disk' | 'timers'>;
  readonly requests: PeerRequests;
  folderOf(partitionId: number): string;
  /** Ids of all other brokers of the cluster. */
  others(): readonly string[];
  /** Whether the others refuse this broker. Its replicas must not fire timers or export meanwhile. */
  isRefused(): boolean;
  readonly closing: AbortSignal;
}

export class SoleReplicas {
  readonly #parts: SoleReplicasParts;

  constructor(parts: SoleReplicasParts) {
    this.#parts = parts;
    // The answer is read from the disk, because this broker may itself be waiting here, with its replica not yet open.
    parts.requests.answer('votingSince', async (_from, { partitionId }) => {
      const record = readRecord(parts.platform.disk, parts.folderOf(partitionId));
      return { index: record?.members.configuration.voters.includes(record.id) === true ? record.members.index : 0 };
    });
  }

  /** Resolves with the reason if the replica of this broker believes that it is alone, and its group has gone on. */
  async outdatedReason(partitionId: number): Promise<string | undefined> {
    const { platform, folderOf } = this.#parts;
    const record = readRecord(platform.disk, folderOf(partitionId));
    if (record === undefined || record.members.isForced === true) return undefined;
    if (String(membersOf(record.members.configuration)) !== String(record.id)) return undefined;
    const newest = await this.#newestChange(partitionId);
    if (newest <= record.members.index) return undefined;
    const own = await leftReplica(platform.disk, folderOf(partitionId), new Set());
    if (isProblem(own) || newest <= own.position) return undefined;
    return `it is the only member of its partition, whose members have changed at position ${newest}, and its log ends at ${own.position}`;
  }

  /** The position of the newest change of the members that another voter knows. */
  async #newestChange(partitionId: number): Promise<number> {
    const { platform, requests, others, isRefused, closing } = this.#parts;
    const endMs = platform.clock.monotonicMs() + WAIT_MS_MAX;
    const indexes = new Map<string, number>();
    const ask = async (member: string): Promise<void> => {
      const answer = await requests.ask(member, 'votingSince', { partitionId }, WAIT_MS_MAX);
      if (!isProblem(answer)) indexes.set(member, answer.index);
    };
    const missing = (): readonly string[] => others().filter((member) => !indexes.has(member));
    while (!closing.aborted) {
      await Promise.all(missing().map(ask));
      const isOver = platform.clock.monotonicMs() >= endMs && !isRefused();
      if (missing().length === 0 || isOver) return Math.max(0, ...indexes.values());
      await sleep(platform.timers, PAUSE_MS);
    }
    throw new Error('this broker stops');
  }
}
