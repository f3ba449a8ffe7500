/**
 * Keeps rolling upgrades safe. A leader answers a command before its events are committed, so after a crash its successor processes the
 * last commands again, and must get the same results. Only the same build of the broker is sure to.
 *
 * The "pin" is a value in the log that names the build which may answer early. A leader that sees replicas with another build clears it,
 * and answers then wait for their events. A new leader that finds unprocessed commands under another build's pin hands over to a replica
 * with that build.
 */
import type { Builds, OpenPartitionOptions } from './open-options.ts';
import { canLead, type OtherReplica } from './raft/leader-hand-over.ts';
import { nodeIdOf } from './raft/replica-id.ts';

/**
 * A new leader waits so long for a replica with the pinned build, in milliseconds. That one may be lost for good, and
 * without a leader it could not be replaced.
 */
export const PINNED_BUILD_WAIT_MS = 30_000;

const REPROCESSING_WARNING =
  'no replica with the build of the former leader can lead, so this build processes its last commands again. If the two builds treat them differently, answers of the last moments before the crash may not hold. Stop brokers one at a time, and wait until each is ready';

/** Who may answer early, as one broker sees it: its own build, another one, or none, because the partition is open. */
type PinHolder = 'own' | 'other' | 'none';

/** The pin as a replica knows it. */
export interface PinStatus {
  readonly holder: PinHolder;
  /** The log position at which the pin was read. A later record may have changed it. */
  readonly position: number;
  /** Whether another replica is known to have another build. */
  readonly isMixed: boolean;
}

/**
 * Chooses among the replicas with the pinned build. One with a wrong clock will do if need be, because the commands have their time stamps
 * already.
 */
function bestOf(holders: readonly OtherReplica[]): OtherReplica | undefined {
  return holders.find(canLead) ?? holders.find((replica) => canLead({ ...replica, isOutvoted: false }));
}

/** The pin of one partition, as one replica deals with it. */
export class Pin {
  readonly #options: OpenPartitionOptions;
  readonly #builds: Builds;
  #waiting: { readonly term: number; readonly untilMs: number } | undefined;

  constructor(options: OpenPartitionOptions, builds: Builds) {
    this.#options = options;
    this.#builds = builds;
  }

  /** `members`: the ids of all replicas. */
  status(pin: string, position: number, members: readonly number[]): PinStatus {
    return { holder: this.#holderOf(pin), position, isMixed: this.#isMixed(members.map((id) => ({ id }))) };
  }

  /** Returns the pin that a leader must write in the place of `pin`, or `pin` itself. */
  wanted(pin: string, others: readonly OtherReplica[]): string {
    const { own } = this.#builds;
    if (this.#isMixed(others)) return '';
    // A replica that is away may come back with another build.
    return pin === own || others.every((replica) => replica.isActive && this.#buildOf(replica) === own) ? own : '';
  }

  /**
   * Decides for a replica that has won an election, and has found `pin` and commands without events. Returns the
   * replica that must lead instead, or whether this one leads or asks again later.
   */
  successor(pin: string, others: readonly OtherReplica[], term: number): OtherReplica | 'lead' | 'wait' {
    if (this.#holderOf(pin) !== 'other') return 'lead';
    const { id: partition, log, platform } = this.#options;
    const nowMs = platform.clock.monotonicMs();
    const candidates = others.filter((replica) => !replica.isLearner && (this.#buildOf(replica) ?? pin) === pin);
    if (candidates.length > 0 && this.#waiting?.term !== term) {
      this.#waiting = { term, untilMs: nowMs + PINNED_BUILD_WAIT_MS };
      log.info({ partition, pin }, 'the former leader had another build and has left commands: a replica with that build must lead');
    }
    if (candidates.length > 0 && nowMs < (this.#waiting?.untilMs ?? 0))
      return bestOf(candidates.filter((replica) => this.#buildOf(replica) === pin)) ?? 'wait';
    log.warn({ partition, pin }, REPROCESSING_WARNING);
    return 'lead';
  }

  /** Whether the own build is pinned although a replica has another one. */
  isContested(pin: string, others: readonly OtherReplica[]): boolean {
    return this.#holderOf(pin) === 'own' && this.#isMixed(others);
  }

  /** Whether no other replica with the pinned build can lead. This one then ends the last commands, even if its clock is wrong. */
  isLastHolder(pin: string, others: readonly OtherReplica[]): boolean {
    return this.isContested(pin, others) && !others.some((replica) => canLead(replica) && (this.#buildOf(replica) ?? pin) === pin);
  }

  #holderOf(pin: string): PinHolder {
    if (pin === '') return 'none';
    return pin === this.#builds.own ? 'own' : 'other';
  }

  #isMixed(others: readonly Pick<OtherReplica, 'id'>[]): boolean {
    const { own } = this.#builds;
    return others.some((replica) => (this.#buildOf(replica) ?? own) !== own);
  }

  #buildOf({ id }: Pick<OtherReplica, 'id'>): string | undefined {
    return this.#builds.of(nodeIdOf(id));
  }
}
