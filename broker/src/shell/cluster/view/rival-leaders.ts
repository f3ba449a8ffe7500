/**
 * Detects a split brain: this member and another one lead the same partition for a long time. Then its replicas are in two groups that know
 * nothing of each other, for example after `millrace recover` on two brokers. Gossip only raises the suspicion, because it goes on naming a
 * leader that has died. The other member must confirm it.
 */

import { isLeader, type MemberProperties } from '../../../core/membership/properties.ts';
import type { MemberStatus } from '../../../core/membership/types.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';

/**
 * How long both must lead before it is reported. A deposed leader steps down within a second. Milliseconds, at the default election
 * time-out.
 */
const RIVAL_MS = 5_000;
/** Time between two queries to a suspected member, and before the first one. Milliseconds. */
const ASK_MS = 1_000;

/** What a member says, and whether it answers. */
interface Member {
  readonly id: string;
  readonly status: MemberStatus;
  readonly properties: MemberProperties;
}

/** A member that gossip names as another leader of a partition. Times are by the monotonic clock. */
interface Rival {
  readonly id: string;
  /** Infinity while a query is under way. */
  askAtMs: number;
  /** Since when it has answered every query with yes. */
  confirmedSinceMs?: number | undefined;
  isReported: boolean;
}

export interface RivalParts {
  readonly clock: Clock;
  readonly log: Logger;
  /** How many times longer than the default the election time-out is. */
  readonly timeoutFactor: number;
  /** Asks a member whether it leads a partition now. Resolves with false if it does not answer. */
  readonly confirmsLead: (member: string, partition: number) => Promise<boolean>;
}

export class RivalLeaders {
  readonly #parts: RivalParts;
  #rivals: ReadonlyMap<number, Rival> = new Map();

  constructor(parts: RivalParts) {
    this.#parts = parts;
  }

  /** Why a partition that this member leads does not work as it should; undefined if it does. */
  problemOf(partition: number): string | undefined {
    const rival = this.#rivals.get(partition);
    return rival?.isReported === true ? describe(rival) : undefined;
  }

  /** Compares what the members say now. Call it often. */
  look(ownId: string, members: Iterable<Member>, nowMs: number): void {
    const alive = [...members].filter(({ status }) => status === 'alive');
    const own = alive.find(({ id }) => id === ownId)?.properties;
    const rivals = new Map<number, Rival>();
    for (const { partition } of own?.partitions.filter(({ role }) => role === 'leader') ?? []) {
      const other = alive.find(({ id, properties }) => id !== ownId && isLeader(properties, partition));
      if (other !== undefined) rivals.set(partition, this.#rival(partition, other.id, nowMs));
    }
    this.#rivals = rivals;
  }

  #rival(partition: number, id: string, nowMs: number): Rival {
    const known = this.#rivals.get(partition);
    const rival = known?.id === id ? known : { id, askAtMs: nowMs + ASK_MS, isReported: false };
    if (nowMs >= rival.askAtMs) void this.#ask(partition, rival, nowMs);
    return rival;
  }

  async #ask(partition: number, rival: Rival, askedMs: number): Promise<void> {
    const { clock, log, timeoutFactor, confirmsLead } = this.#parts;
    rival.askAtMs = Number.POSITIVE_INFINITY;
    const leads = await confirmsLead(rival.id, partition);
    if (this.#rivals.get(partition) !== rival) return;
    rival.askAtMs = clock.monotonicMs() + ASK_MS;
    rival.confirmedSinceMs = leads ? (rival.confirmedSinceMs ?? clock.monotonicMs()) : undefined;
    const isProven = askedMs - (rival.confirmedSinceMs ?? askedMs) >= RIVAL_MS * timeoutFactor;
    if (isProven && !rival.isReported) log.error({ partition }, describe(rival));
    rival.isReported = isProven;
  }
}

function describe({ id }: Rival): string {
  return `broker ${id} leads this partition, too, so there are two of it that know nothing of each other. Stop one of the two brokers, delete its data folder, and start it again. What only that one knows is lost`;
}
