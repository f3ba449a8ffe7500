/**
 * Linearizable reads by Raft's read index (Ongaro's thesis, 6.4). A read waits until a quorum has confirmed that this node still leads.
 * Reads are numbered, and heartbeats and their responses carry the newest number.
 */
import { quorumIndex, type Voters } from './quorum.ts';
import type { ReadAllowed } from './types.ts';

/** Most reads that wait at a time. */
export const READS_MAX = 1024;

/** The reads of one term of one leader, numbered from 1. */
export class Reads {
  readonly #waiting: ReadAllowed[] = [];
  readonly #acknowledged = new Map<number, number>();
  #confirmed = 0;

  get isFull(): boolean {
    return this.#waiting.length >= READS_MAX;
  }

  /** Number of the newest read that waits; 0 when none does. */
  get newest(): number {
    return this.#waiting.length === 0 ? 0 : this.#confirmed + this.#waiting.length;
  }

  add(read: ReadAllowed): void {
    this.#waiting.push(read);
  }

  /** Notes that a member has answered the heartbeat with this read number, and so still followed this leader then. */
  acknowledge(id: number, read: number): void {
    if (read > (this.#acknowledged.get(id) ?? 0)) this.#acknowledged.set(id, read);
  }

  /** The reads that a quorum has confirmed by now. */
  takeConfirmed(voters: Voters): readonly ReadAllowed[] {
    const confirmed = quorumIndex(voters, (id) => this.#acknowledged.get(id) ?? 0);
    if (confirmed <= this.#confirmed) return [];
    const reads = this.#waiting.splice(0, confirmed - this.#confirmed);
    this.#confirmed = confirmed;
    return reads;
  }
}
