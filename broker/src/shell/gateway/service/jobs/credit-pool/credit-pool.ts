/**
 * Spends the credits of one job stream on whichever of its job types has jobs, on any partition. A
 * type without jobs ties up no credit.
 */

import type { Timers } from '../../../../platform/timers.ts';
import { RESERVATION_MS } from '../job-order.ts';
import type { JobSources } from '../job-source.ts';
import { SchedulerLoop } from '../scheduler-loop.ts';
import type { SharedSubscription } from '../shared-demand.ts';
import { ComingCredits } from './coming-credits.ts';
import type { Lane } from './lane.ts';
import { Member, type Membership } from './member.ts';

/**
 * How long activated jobs and standing offers wait for a credit, ms. A fast worker sends one in time, so
 * nothing is activated twice. A slow one leaves the jobs to other workers.
 */
export const LINGER_MS = 20;
/** With slow disks or networks both waits grow to so many activations, which is less than giving a job back costs. */
const WAIT_ACTIVATIONS = 3;
/** Parked jobs wait so many times as long while credits are on their way: the worker is about to take them. */
const FLOWING_FACTOR = 3;
/** Longest time that counts for one activation, ms. */
const ACTIVATION_MS_MAX = 500;
/** Weight of the latest activation in their moving average. */
const SMOOTHING = 0.25;
/** After this wait behind higher priorities a subscription gets one job, ms. */
export const LOW_PRIORITY_WAIT_MS_MAX = 10_000;
/** A lane that brought a job within this time is offered a full part of the credits, ms. */
const RECENT_MS = 1_000;
/** Time between two passes that also look at idle members, ms for each member. */
const SURVEY_MS_PER_MEMBER = 0.1;

export interface CreditPoolParts {
  readonly sources: JobSources;
  readonly timers: Timers;
  nowMs(): number;
}

/** The pool of one stream. The jobs that it sends never weigh more than the credits that it was given. */
export class CreditPool {
  readonly #parts: CreditPoolParts;
  readonly #loop: SchedulerLoop;
  readonly #members = new Set<Member>();
  /** The members that a pass looks at. A worker may have hundreds of job types, most of them idle. */
  readonly #busy = new Set<Member>();
  readonly #stopListening: () => void;
  /** By priority, the pass of the member that was served last. One that was idle goes on from there. */
  readonly #passes = new Map<number, number>();
  /** Credits that no job has used yet, reserved ones among them. */
  #credits = 0;
  readonly #coming = new ComingCredits();
  #grantedAtMs = 0;
  #activationMs = 0;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  #surveyedAtMs = Number.NEGATIVE_INFINITY;
  /** Lanes that had brought a job within {@link RECENT_MS} at the last survey. */
  #recentLanes = 0;

  constructor(parts: CreditPoolParts) {
    this.#parts = parts;
    this.#loop = new SchedulerLoop({
      timers: parts.timers,
      sweepMs: LINGER_MS,
      nowMs: parts.nowMs,
      pass: (nowMs) => this.#pass(nowMs),
      sweep: (nowMs) => this.#sweep(nowMs),
      needsSweep: () => this.#needsSweep(),
    });
    this.#stopListening = parts.sources.onAdded((source) => {
      for (const member of this.#members) {
        member.addSource(source);
        this.#changed(member);
      }
    });
  }

  /** Credits that are not used yet. */
  get open(): number {
    return this.#credits;
  }

  join(subscription: SharedSubscription, membership: Membership): Member {
    const member: Member = new Member(subscription, membership, {
      nowMs: this.#parts.nowMs,
      changed: () => this.#changed(member),
      activated: (tookMs) => {
        this.#activationMs += SMOOTHING * (Math.min(tookMs, ACTIVATION_MS_MAX) - this.#activationMs);
      },
      orderOf: (selection) => this.#parts.sources.orderOf?.(selection),
      leave: () => this.#leave(member),
    });
    for (const source of this.#parts.sources.all) member.addSource(source);
    this.#members.add(member);
    this.#changed(member);
    return member;
  }

  request(count: number): void {
    if (count <= 0) return;
    this.#credits += count;
    this.#coming.arrived(count);
    this.#grantedAtMs = this.#parts.nowMs();
    this.#loop.schedulePass();
  }

  /**
   * The worker has reported so many jobs, and will return their credits when it has the results. The next jobs are activated
   * meanwhile, in the commit of these outcomes, and are sent when the credits are there.
   */
  outcomesBegun(count: number): void {
    this.#coming.begun(count);
    if (this.#credits < this.#coming.credits) this.#loop.schedulePass();
  }

  /** Their results were sent. */
  outcomesEnded(count: number): void {
    const nowMs = this.#parts.nowMs();
    this.#coming.ended(count, nowMs);
    this.#loop.scheduleSweep(nowMs);
  }

  /** Removes up to `count` unused credits. Returns their number. */
  takeBack(count: number): number {
    const taken = Math.min(count, this.#credits);
    this.#credits -= taken;
    this.#coming.distrust();
    for (const member of this.#members) member.unreserve();
    this.#loop.schedulePass();
    return taken;
  }

  /** Must be called when the stream has ended. The subscriptions close their members themselves. */
  close(): void {
    this.#stopListening();
    this.#loop.close();
  }

  #changed(member: Member): void {
    if (this.#members.has(member)) this.#busy.add(member);
    this.#loop.schedulePass();
  }

  #leave(member: Member): void {
    this.#busy.delete(member);
    this.#members.delete(member);
    const { priority } = member.membership;
    if (![...this.#members].some(({ membership }) => membership.priority === priority)) this.#passes.delete(priority);
    this.#loop.schedulePass();
  }

  #pass(nowMs: number): void {
    if (nowMs - this.#surveyedAtMs >= SURVEY_MS_PER_MEMBER * this.#members.size) this.#survey(nowMs);
    this.#reserve(nowMs);
    this.#send(nowMs);
    this.#offer(nowMs);
    for (const member of this.#busy) if (member.isIdle) this.#busy.delete(member);
  }

  /** Includes idle members in this pass, so that their standing offers follow the free credits. */
  #survey(nowMs: number): void {
    this.#surveyedAtMs = nowMs;
    this.#recentLanes = 0;
    for (const member of this.#members) {
      this.#busy.add(member);
      for (const lane of member.lanes) if (isRecent(lane, nowMs)) this.#recentLanes++;
    }
  }

  /** Sets the free credits aside for the members that have jobs, or probably have. */
  #reserve(nowMs: number): void {
    let free = this.#credits + this.#coming.credits;
    const wanting: Member[] = [];
    for (const member of this.#busy) {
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
    for (const member of this.#busy) {
      const jobs = member.send(Math.floor(this.#credits / member.membership.weight));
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
    const credits = this.#credits + this.#coming.credits;
    if (credits === 0) return;
    for (const { lanes, allowance, membership, hasOlderJobs } of this.#busy) {
      if (allowance === 0) continue;
      const part = Math.min(allowance, Math.ceil(credits / membership.weight / Math.max(1, this.#recentLanes)));
      for (const lane of lanes) {
        if (lane.lacking > 0) lane.requestReserved();
        else if (lane.backlog === 'none' && !lane.hasUncovered && !hasOlderJobs) lane.offer(isRecent(lane, nowMs) ? part : 1);
      }
    }
  }

  #needsSweep(): boolean {
    for (const { lanes, allowance } of this.#credits === 0 ? this.#members : this.#busy) {
      const isFull = this.#credits === 0 || allowance === 0;
      if (this.#coming.isOwed || lanes.some((lane) => lane.isPending || (isFull && lane.isOpen))) return true;
    }
    return false;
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
  #sweep(nowMs: number): void {
    const slowMs = WAIT_ACTIVATIONS * this.#activationMs;
    const lingerMs = Math.max(LINGER_MS, slowMs);
    const parkMs = this.#coming.credits > 0 ? FLOWING_FACTOR * lingerMs : lingerMs;
    const reservationMs = Math.max(RESERVATION_MS, slowMs);
    if (this.#coming.expire(nowMs - reservationMs)) for (const member of this.#members) member.unreserve();
    this.#survey(nowMs);
    this.#preferParked(nowMs, parkMs);
    const isFull = this.#credits + this.#coming.credits === 0 && nowMs - this.#grantedAtMs >= lingerMs;
    const lowest = Math.min(...[...this.#members].map(({ membership }) => membership.priority));
    for (const { lanes, allowance, membership } of this.#members) {
      for (const lane of lanes) {
        lane.expire(nowMs, parkMs, reservationMs);
        if (!lane.isOpen || !(isFull || allowance === 0)) continue;
        void lane.withdraw();
        // Jobs may come unseen from now on, and must be looked for before lower priorities are served.
        if (lane.backlog === 'none' && membership.priority > lowest) lane.backlog = 'likely';
      }
    }
  }
}

function isRecent(lane: Lane, nowMs: number): boolean {
  return nowMs - lane.deliveredAtMs < RECENT_MS;
}

function comesFirst(one: Member, other: Member, nowMs: number): boolean {
  const isOverdue = ({ waitingSinceMs = nowMs, reserved }: Member): boolean =>
    nowMs - waitingSinceMs >= LOW_PRIORITY_WAIT_MS_MAX && reserved === 0;
  if (isOverdue(one) !== isOverdue(other)) return isOverdue(one);
  if (one.membership.priority !== other.membership.priority) return one.membership.priority > other.membership.priority;
  return one.pass + one.reserved * one.stride < other.pass + other.reserved * other.stride;
}
