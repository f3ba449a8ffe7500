/** What a Raft leader knows of one member, and how it sends to it: probing, replicating, or waiting for a snapshot. */
import { Inflights } from './inflights.ts';

/** How entries are sent. See README.md for the changes between the states. */
export type ProgressState =
  /** One packet at a time, until the place is found where the logs agree. */
  | 'probe'
  /** Packets follow each other without waiting, up to the window. */
  | 'replicate'
  /** Nothing is sent until the snapshot is installed. */
  | 'snapshot';

/** Window of one follower. */
export interface ProgressLimits {
  readonly inflightPacketsMax: number;
  readonly inflightBytesMax: number;
}

/** Progress of one member. */
export class Progress {
  readonly id: number;
  readonly inflights: Inflights;
  state: ProgressState = 'probe';
  /** Last index that is durable there. */
  match = 0;
  /** Next index to send. */
  next: number;
  /** Highest commit index that was sent. */
  sentCommit = 0;
  /** Index of the snapshot that is under way. */
  pendingSnapshot = 0;
  /** Whether it has answered since the last check of the quorum. */
  isActive: boolean;
  /** Nothing is sent until an answer or a heartbeat's answer comes. */
  isPaused = false;
  isLearner: boolean;

  constructor(id: number, next: number, limits: ProgressLimits, isLearner: boolean, isActive: boolean) {
    this.id = id;
    this.next = next;
    this.inflights = new Inflights(limits.inflightPacketsMax, limits.inflightBytesMax);
    this.isLearner = isLearner;
    this.isActive = isActive;
  }

  get isBlocked(): boolean {
    return this.state === 'snapshot' || this.isPaused;
  }

  becomeProbe(): void {
    // After a snapshot, probing starts at the index that follows it.
    const next = this.state === 'snapshot' ? Math.max(this.match, this.pendingSnapshot) + 1 : this.match + 1;
    this.#enter('probe', next);
    this.sentCommit = Math.min(this.sentCommit, next - 1);
  }

  becomeReplicate(): void {
    this.#enter('replicate', this.match + 1);
  }

  becomeSnapshot(index: number): void {
    this.#enter('snapshot', index + 1);
    this.pendingSnapshot = index;
    this.sentCommit = index;
  }

  /** Notes a sent append packet; `last` is 0 when it had no entries. */
  sentEntries(last: number, bytes: number): void {
    if (this.state === 'replicate') {
      if (last > 0) {
        this.next = last + 1;
        this.inflights.add(last, bytes);
      }
      this.isPaused = this.inflights.isFull;
    } else if (last > 0) this.isPaused = true;
  }

  /** Whether an empty packet would tell it of a higher commit index that it can use. */
  canUseCommit(commit: number): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /** The member has acknowledged everything up to `index`. Returns false if that was known. */
  acknowledged(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.isPaused = false;
    return true;
  }

  /**
   * The member has rejected a packet because it lacks the preceding entry, at `index`. `hint` is where the logs may still agree. Returns
   * false if the answer is out of date.
   */
  rejected(index: number, hint: number): boolean {
    if (this.state === 'replicate') {
      if (index <= this.match) return false;
      this.next = this.match + 1;
    } else {
      if (this.next - 1 !== index) return false;
      this.next = Math.max(Math.min(index, hint + 1), this.match + 1);
      this.isPaused = false;
    }
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    return true;
  }

  #enter(state: ProgressState, next: number): void {
    this.state = state;
    this.next = next;
    this.isPaused = false;
    this.pendingSnapshot = 0;
    this.inflights.clear();
  }
}
