/**
 * Spends the credits of one job stream on whichever of its job types has jobs, on any partition. A
 * type without jobs ties up no credit.
 */

import type { Cancel, Timers } from '../../../platform/timers.ts';
import { RESERVATION_MS } from '../job-order.ts';
import type { JobSources } from '../job-source.ts';
import type { SharedSubscription } from '../shared-demand.ts';
import type { Lane } from './lane.ts';
import { Member, type MemberHost, type Membership } from './member.ts';

/**
 * How long activated jobs and standing offers wait for a credit, ms. A fast worker sends one in time, so
 * nothing is activated twice. A slow one leaves the jobs to other workers.
 */
export const LINGER_MS = 20;
/** With slow disks or networks both waits grow to so many activations, which is less than giving a job back costs. */
const WAIT_ACTIVATIONS = 3;
/** Longest time that counts for one activation, ms. */
const ACTIVATION_MS_MAX = 500;
/** Weight of the latest activation in their moving average. */
const SMOOTHING = 0.25;
/** After this wait behind higher priorities a subscription gets one job, ms. */
export const LOW_PRIORITY_WAIT_MS_MAX = 10_000;
/** A lane that brought a job within this time is offered a full part of the credits, ms. */
const RECENT_MS = 1_000;

export interface CreditPoolParts {
  readonly sources: JobSources;
  readonly timers: Timers;
  nowMs(): number;
}

/** The pool of one stream. The jobs that it sends never weigh more than the credits that it was given. */
export class CreditPool {
  readonly #parts: CreditPoolParts;
  readonly #members = new Set<Member>();
  readonly #host: MemberHost;
  readonly #stopListening: () => void;
  /** By priority, the pass of the member that was served last. One that was idle goes on from there. */
  readonly #passes = new Map<number, number>();
  /** Credits that no job has used yet, reserved ones among them. */
  #credits = 0;
  #grantedAtMs = 0;
  #activationMs = 0;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  #isScheduled = false;
  #cancelSweep: Cancel | undefined;

  constructor(parts: CreditPoolParts) {
    this.#parts = parts;
    this.#host = {
      nowMs: parts.nowMs,
      changed: () => this.#schedule(),
      activated: (tookMs) => {
        this.#activationMs += SMOOTHING * (Math.min(tookMs, ACTIVATION_MS_MAX) - this.#activationMs);
      },
      orderOf: (selection) => parts.sources.orderOf?.(selection),
      leave: (member) => this.#leave(member),
    };
    this.#stopListening = parts.sources.onAdded((source) => {
      for (const member of this.#members) member.addSource(source);
      this.#schedule();
    });
  }

  /** Credits that are not used yet. */
  get open(): number {
    return this.#credits;
  }

  join(subscription: SharedSubscription, membership: Membership): Member {
    const member = new Member(subscription, membership, this.#host);
    for (const source of this.#parts.sources.all) member.addSource(source);
    this.#members.add(member);
    this.#schedule();
    return member;
  }

  request(count: number): void {
    if (count <= 0) return;
    this.#credits += count;
    this.#grantedAtMs = this.#parts.nowMs();
    this.#schedule();
  }

  /** Removes up to `count` unused credits. Returns their number. */
  takeBack(count: number): number {
    const taken = Math.min(count, this.#credits);
    this.#credits -= taken;
    for (const member of this.#members) member.unreserve();
    this.#schedule();
    return taken;
  }

  /** Must be called when the stream has ended. The subscriptions close their members themselves. */
  close(): void {
    this.#stopListening();
    this.#cancelSweep?.();
  }

  #leave(member: Member): void {
    this.#members.delete(member);
    const { priority } = member.membership;
    if (![...this.#members].some(({ membership }) => membership.priority === priority)) this.#passes.delete(priority);
    this.#schedule();
  }

  /** Jobs and credits that arrive together are distributed together. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      const nowMs = this.#parts.nowMs();
      this.#reserve(nowMs);
      this.#send(nowMs);
      this.#offer(nowMs);
      this.#scheduleSweep();
    });
  }

  /** Sets the free credits aside for the members that have jobs, or probably have. */
  #reserve(nowMs: number): void {
    let free = this.#credits;
    const wanting: Member[] = [];
    for (const member of this.#members) {
      const { reserved, membership } = member;
      free -= reserved * membership.weight;
      if (member.nextLane() !== undefined) {
        if (member.waitingSinceMs === undefined) member.pass = Math.max(member.pass, this.#passes.get(membership.priority) ?? 0);
        member.waitingSinceMs ??= nowMs;
        wanting.push(member);
      } else if (reserved === 0) member.waitingSinceMs = undefined;
    }
    while (free > 0 && wanting.length > 0) {
      const member = wanting.reduce((best, other) => (comesFirst(other, best, nowMs) ? other : best));
      const lane = member.nextLane();
      if (lane === undefined) wanting.splice(wanting.indexOf(member), 1);
      else if (member.membership.weight <= free) {
        member.reserve(lane);
        free -= member.membership.weight;
      }
      // Credits are saved up for a heavy job only when there is one. A standing offer finds that out.
      else if (lane.backlog === 'likely' && !lane.hasUncovered) lane.backlog = 'none';
      else return;
    }
  }

  #send(nowMs: number): void {
    for (const member of this.#members) {
      const jobs = member.send();
      if (jobs === 0) continue;
      const { priority, weight } = member.membership;
      this.#credits -= jobs * weight;
      this.#passes.set(priority, member.pass + (jobs - 1) * member.stride);
      member.pass += jobs * member.stride;
      member.waitingSinceMs = nowMs;
      this.#sentAtMs = nowMs;
    }
  }

  /** Asks for the reserved jobs, and keeps a standing offer at each lane without a backlog, unless its jobs would jump the queue. */
  #offer(nowMs: number): void {
    if (this.#credits === 0) return;
    const isRecent = (lane: Lane): boolean => nowMs - lane.deliveredAtMs < RECENT_MS;
    let recent = 0;
    for (const { lanes } of this.#members) for (const lane of lanes) if (isRecent(lane)) recent++;
    for (const { lanes, allowance, membership, hasOlderJobs } of this.#members) {
      if (allowance === 0) continue;
      const part = Math.min(allowance, Math.ceil(this.#credits / membership.weight / Math.max(1, recent)));
      for (const lane of lanes) {
        if (lane.reserved > 0) lane.requestReserved();
        else if (lane.backlog === 'none' && !lane.hasUncovered && !hasOlderJobs) lane.offer(isRecent(lane) ? part : 1);
      }
    }
  }

  #scheduleSweep(): void {
    if (this.#cancelSweep !== undefined) return;
    for (const { lanes, allowance } of this.#members) {
      const isFull = this.#credits === 0 || allowance === 0;
      if (!lanes.some((lane) => lane.isPending || (isFull && lane.isOpen))) continue;
      this.#cancelSweep = this.#parts.timers.schedule(LINGER_MS, () => this.#sweep());
      return;
    }
  }

  /**
   * Spends reserved credits on parked jobs that would be given back, if no other job was sent while they
   * waited. With slow partitions, each job could otherwise arrive while the credits are reserved for the next.
   */
  #preferParked(nowMs: number, lingerMs: number): void {
    const members = [...this.#members];
    if (members.every(({ reserved }) => reserved === 0)) return;
    const isDue = (lane: Lane): boolean => lane.isDue(nowMs, lingerMs) && lane.parkedAtMs >= this.#sentAtMs;
    const due = members.filter(
      ({ lanes, allowance, membership }) => allowance > 0 && membership.weight <= this.#credits && lanes.some(isDue),
    );
    if (due.length === 0) return;
    for (const member of members) member.unreserve();
    let free = this.#credits;
    for (const member of due.sort((one, other) => (comesFirst(one, other, nowMs) ? -1 : 1))) {
      const { weight } = member.membership;
      for (let lane = member.nextLane(); lane?.hasUncovered === true && weight <= free; lane = member.nextLane()) {
        member.reserve(lane);
        free -= weight;
      }
    }
    this.#send(nowMs);
  }

  /** Frees what has waited too long, and withdraws the offers of a worker that has no room. */
  #sweep(): void {
    this.#cancelSweep = undefined;
    const nowMs = this.#parts.nowMs();
    const slowMs = WAIT_ACTIVATIONS * this.#activationMs;
    const lingerMs = Math.max(LINGER_MS, slowMs);
    this.#preferParked(nowMs, lingerMs);
    const isFull = this.#credits === 0 && nowMs - this.#grantedAtMs >= lingerMs;
    const lowest = Math.min(...[...this.#members].map(({ membership }) => membership.priority));
    for (const { lanes, allowance, membership } of this.#members) {
      for (const lane of lanes) {
        lane.expire(nowMs, lingerMs, Math.max(RESERVATION_MS, slowMs));
        if (!lane.isOpen || !(isFull || allowance === 0)) continue;
        void lane.withdraw();
        // Jobs may come unseen from now on, and must be looked for before lower priorities are served.
        if (lane.backlog === 'none' && membership.priority > lowest) lane.backlog = 'likely';
      }
    }
    this.#schedule();
  }
}

function comesFirst(one: Member, other: Member, nowMs: number): boolean {
  const isOverdue = ({ waitingSinceMs = nowMs, reserved }: Member): boolean =>
    nowMs - waitingSinceMs >= LOW_PRIORITY_WAIT_MS_MAX && reserved === 0;
  if (isOverdue(one) !== isOverdue(other)) return isOverdue(one);
  if (one.membership.priority !== other.membership.priority) return one.membership.priority > other.membership.priority;
  return one.pass + one.reserved * one.stride < other.pass + other.reserved * other.stride;
}
