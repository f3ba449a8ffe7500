/**
 * Notices that this member and another one lead the same partition for long. Then its replicas are in two
 * groups that know nothing of each other, for example after `millrace recover` on two brokers.
 */
import { isLeader, type MemberProperties } from '../../../core/membership/properties.ts';
import type { MemberStatus } from '../../../core/membership/types.ts';
import type { Logger } from '../../platform/logger.ts';

/** An old leader gives up within a second after it has lost the others. Milliseconds. */
const RIVAL_MS = 5_000;

/** What a member says, and whether it answers. */
interface Member {
  readonly id: string;
  readonly status: MemberStatus;
  readonly properties: MemberProperties;
}

/** Another leader of a partition. */
interface Rival {
  readonly id: string;
  /** By the monotonic clock. */
  readonly sinceMs: number;
  readonly isReported: boolean;
}

export class RivalLeaders {
  readonly #log: Logger;
  #rivals: ReadonlyMap<number, Rival> = new Map();

  constructor(log: Logger) {
    this.#log = log;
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
    const rival = known?.id === id ? known : { id, sinceMs: nowMs, isReported: false };
    if (rival.isReported || nowMs - rival.sinceMs < RIVAL_MS) return rival;
    this.#log.error({ partition }, describe(rival));
    return { ...rival, isReported: true };
  }
}

function describe({ id }: Rival): string {
  return `broker ${id} leads this partition, too, so there are two of it that know nothing of each other. Stop one of the two brokers, delete its data folder, and start it again. What only that one knows is lost`;
}
