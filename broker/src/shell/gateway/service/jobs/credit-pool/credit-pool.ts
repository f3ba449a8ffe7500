/**
 * Spends the credits of one worker on whichever of its job types has jobs, so a type without jobs ties up no credit. A *credit* allows one
 * job to be sent. In a broker, the worker is a job stream and the *targets* are partitions. In a proxy, they are clusters.
 *
 * Each job type is a *member* of the pool, and has a *lane* to each target. A lane with a backlog gets credits *reserved* before it asks
 * for jobs. Any other keeps a *standing offer*, which lets the target send jobs without a reservation. Such jobs are *parked* in the
 * gateway until a credit is free, or else given back. A *pass* reserves credits, sends jobs and renews offers. Members are served by
 * priority, and then in proportion to their shares (stride scheduling).
 */

import { WorkerSlots } from '../../../../partition/replica/jobs/worker-slots.ts';
import type { Cancel, Timers } from '../../../../platform/timers.ts';
import type { JobSource, JobSources, JobTarget, LeasedJob } from '../../context/job-source.ts';
import { RESERVATION_MS } from '../job-order.ts';
import type { SharedSubscription } from '../shared-demand.ts';
import { ComingCredits } from './coming-credits.ts';
import { KeptCredits } from './kept-credits.ts';
import type { Lane, LaneHost } from './lane.ts';
import { Member, type Membership } from './member.ts';
import { UsedCredits } from './used-credits.ts';

/**
 * How long activated jobs and standing offers wait for a credit, ms. A fast worker sends one in time, so
 * nothing is activated twice. A slow one leaves the jobs to other workers.
 */
export const LINGER_MS = 20;
/** Parked jobs wait so many times as long while credits are on their way: the worker is about to take them. */
const FLOWING_FACTOR = 3;
/** Cap on the time of one activation in their moving average, ms. */
const ACTIVATION_MS_MAX = 500;
/** Weight of the latest activation in their moving average. */
const SMOOTHING = 0.25;
/** After this wait behind higher priorities a subscription gets one job, ms. */
export const LOW_PRIORITY_WAIT_MS_MAX = 10_000;
/** Time between two surveys (passes that also look at idle members), ms for each member. */
const SURVEY_MS_PER_MEMBER = 0.1;
/** A worker that was full for so long has slow jobs, and can afford to look for those of other types first, ms. */
const LONG_FULL_MS = 1_000;
/** How many other types it looks for then. Each may hold up a credit for a round trip, and standing offers find the jobs of the rest. */
const LOOKED_FOR_MAX = 4;
/**
 * Where idle lanes need offers of more than one credit, each gets at least one of so many parts of the free credits. Larger offers would
 * activate too many jobs in a burst of all types.
 */
const WIDE_OFFER_PARTS_MAX = 4;
/** A tolerance above the rounding error of a division by a share. */
const ROUNDING = 1e-9;

/** What depends on the distance of the targets. */
export interface PoolTuning extends Pick<LaneHost, 'backlog'> {
  readonly lingerMs: number;
  /** How long the offers of a full worker stay open, if they have brought no job for that long, ms. */
  readonly idleLingerMs: number;
  /** With slow disks or networks, the waits grow to the time of so many activations, which still costs less than giving a job back. */
  readonly waitActivations: number;
  /** A lane that brought a job within this time is offered a full part of the credits, and the others one, ms. */
  readonly recentMs: number;
  /** A standing offer is filled up when this part of it is left, or less. */
  readonly refillAt: number;
  /** Whether a parked job takes a reserved credit at once. */
  readonly isParkedFirst: boolean;
}

const PARTITIONS: PoolTuning = {
  lingerMs: LINGER_MS,
  idleLingerMs: 0,
  waitActivations: 3,
  recentMs: 1_000,
  refillAt: 1,
  isParkedFirst: false,
  backlog: 'likely',
};

export interface CreditPoolParts<Source = JobSource> {
  readonly sources: JobSources<Source>;
  readonly timers: Timers;
  /** Default: that for partitions. */
  readonly tuning?: PoolTuning;
  nowMs(): number;
  /** With it, the pool counts what each job type holds, and must be told of each job that has {@link CreditPool.ended}. */
  keyOf?(source: Source, job: LeasedJob): bigint;
  /** Called after each pass. True asks for another after {@link LINGER_MS} at the latest. */
  passed?(nowMs: number): boolean;
}

/** The jobs that a pool sends never weigh more than the credits that it was given. */
export class CreditPool<Source extends JobTarget = JobSource> {
  readonly #parts: CreditPoolParts<Source>;
  readonly #tuning: PoolTuning;
  readonly #members = new Set<Member<Source>>();
  /** The members that a pass looks at. A worker may have hundreds of job types, most of them idle. */
  readonly #busy = new Set<Member<Source>>();
  readonly #stopListening: () => void;
  /** By priority: the virtual time (`Member.pass`) of the member that was served last. A member that was idle continues from there. */
  readonly #passes = new Map<number, number>();
  /** Credits that no job has used yet, reserved ones among them. */
  #credits = 0;
  readonly #coming = new ComingCredits();
  readonly #used = new UsedCredits();
  readonly #kept = new KeptCredits();
  /** Whether a slow type is waiting for credits that are kept for another type. */
  #isKeeping = false;
  readonly #slots = new WorkerSlots();
  #grantedAtMs = 0;
  #activationMs = 0;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  #surveyedAtMs = Number.NEGATIVE_INFINITY;
  /** Lanes that had brought a job within `recentMs` at the last survey. */
  #recentLanes = 0;
  #isPassDue = false;
  #cancelSweep: Cancel | undefined;

  constructor(parts: CreditPoolParts<Source>) {
    this.#parts = parts;
    this.#tuning = parts.tuning ?? PARTITIONS;
    this.#stopListening = parts.sources.onAdded((source) => {
      for (const member of this.#members) member.setSources([...member.lanes.map((lane) => lane.source), source]);
    });
  }

  /** Credits that are not used yet. */
  get open(): number {
    return this.#credits;
  }

  join(subscription: SharedSubscription<Source>, membership: Membership): Member<Source> {
    const { keyOf } = this.#parts;
    const member: Member<Source> = new Member({ ...subscription, slots: keyOf && this.#slots }, membership, {
      backlog: this.#tuning.backlog,
      nowMs: this.#parts.nowMs,
      changed: () => this.#changed(member),
      activated: (tookMs) => {
        this.#activationMs += SMOOTHING * (Math.min(tookMs, ACTIVATION_MS_MAX) - this.#activationMs);
      },
      mayHaveMore: (why) => this.#kept.claim(member, why, this.#parts.nowMs()),
      hasRivals: () => this.#members.size > 1,
      orderOf: (selection) => this.#parts.sources.orderOf?.(selection),
      spend: (source, jobs) => {
        this.#credits -= jobs.length * membership.weight;
        if (keyOf !== undefined) for (const job of jobs) this.#used.sent(keyOf(source, job), member);
      },
      leave: () => this.#leave(member),
    });
    this.#members.add(member);
    member.setSources(this.#parts.sources.all);
    return member;
  }

  request(count: number): void {
    if (count <= 0) return;
    this.#coming.arrived(count);
    this.#used.returned(count);
    this.resize(this.#credits + count);
  }

  /** Sets the number of unused credits. What has been asked of the targets stays reserved, so that it is not asked for twice. */
  resize(credits: number): void {
    this.#credits = credits;
    this.#grantedAtMs = this.#parts.nowMs();
    this.#schedulePass();
  }

  /**
   * The worker has reported the outcomes of so many jobs, and will return their credits when these are confirmed. The next jobs are
   * activated meanwhile, in the same commit as the outcomes, and are sent when the credits arrive.
   */
  outcomesBegun(count: number): void {
    this.#coming.begun(count);
    if (this.#credits < this.#coming.credits) this.#schedulePass();
  }

  /** A job no longer uses its slots. */
  ended(jobKey: bigint): void {
    this.#used.ended(jobKey);
  }

  /** These jobs will have no outcome, for example because they were canceled. They may be those of another worker with the same name. */
  revoked(jobKeys: readonly bigint[]): void {
    for (const jobKey of jobKeys) this.#used.forget(jobKey);
  }

  /** The answers to so many outcomes were sent to the worker. */
  outcomesEnded(count: number): void {
    this.#coming.ended(count, this.#parts.nowMs());
    this.#scheduleSweep();
  }

  /** Removes up to `count` unused credits. Returns their number. */
  takeBack(count: number): number {
    const taken = Math.min(count, this.#credits);
    this.#credits -= taken;
    this.#used.takenBack(taken);
    this.#coming.distrust();
    for (const member of this.#members) member.unreserve();
    this.#schedulePass();
    return taken;
  }

  /** Must be called when the stream has ended. The subscriptions close their members themselves. */
  close(): void {
    this.#stopListening();
    this.#cancelSweep?.();
  }

  #changed(member: Member<Source>): void {
    if (this.#members.has(member)) this.#busy.add(member);
    this.#schedulePass();
  }

  #leave(member: Member<Source>): void {
    this.#busy.delete(member);
    this.#members.delete(member);
    this.#kept.leave(member);
    const { priority } = member.membership;
    if (![...this.#members].some(({ membership }) => membership.priority === priority)) this.#passes.delete(priority);
    this.#schedulePass();
  }

  /** Jobs and credits that arrive together are distributed together. */
  #schedulePass(): void {
    if (this.#isPassDue) return;
    this.#isPassDue = true;
    queueMicrotask(() => this.#pass(this.#parts.nowMs()));
  }

  /** An idle pool has no timer. */
  #scheduleSweep(isWanted = false): void {
    if (this.#cancelSweep !== undefined || !(isWanted || this.#needsSweep())) return;
    this.#cancelSweep = this.#parts.timers.schedule(LINGER_MS, () => {
      this.#cancelSweep = undefined;
      this.#sweep(this.#parts.nowMs());
      this.#schedulePass();
    });
  }

  #pass(nowMs: number): void {
    this.#isPassDue = false;
    this.#isKeeping = false;
    this.#used.nowMs = nowMs;
    if (nowMs - this.#surveyedAtMs >= SURVEY_MS_PER_MEMBER * this.#members.size) this.#survey(nowMs);
    if (this.#slots.free === 0 && nowMs - this.#sentAtMs >= LONG_FULL_MS && this.#slots.held > 0) this.#lookForOthers();
    this.#reserve(nowMs);
    this.#send(nowMs);
    if (this.#tuning.isParkedFirst) this.#sendParked(this.#busy, nowMs);
    this.#slots.set(this.#used.total, this.#credits + this.#coming.credits);
    this.#offer(nowMs);
    for (const member of this.#busy) if (member.isIdle) this.#busy.delete(member);
    this.#scheduleSweep(this.#parts.passed?.(nowMs) === true || this.#isKeeping);
  }

  /** Includes idle members in this pass, so that their standing offers follow the free credits. */
  #survey(nowMs: number): void {
    this.#surveyedAtMs = nowMs;
    this.#recentLanes = 0;
    for (const member of this.#members) {
      this.#busy.add(member);
      for (const lane of member.lanes) if (this.#isRecent(lane, nowMs) && lane.isUsable) this.#recentLanes++;
    }
  }

  /**
   * A full worker has no standing offers, so it does not see new jobs of its other types. This asks for some of them, because the type that
   * fills the worker would otherwise take each slot again as it comes free.
   */
  #lookForOthers(): void {
    if (this.#members.size === 1 || this.#credits + this.#coming.credits === 0) return;
    const latestMs = ({ lanes }: Member<Source>): number => Math.max(0, ...lanes.map((lane) => lane.deliveredAtMs));
    const unseen = [...this.#members].filter(({ lanes }) => lanes.every((lane) => lane.backlog === 'none' && !lane.isOpen));
    for (const member of unseen.sort((one, other) => latestMs(other) - latestMs(one)).slice(0, LOOKED_FOR_MAX)) {
      for (const lane of member.lanes) lane.backlog = 'likely';
      this.#busy.add(member);
    }
  }

  #isRecent(lane: Lane, nowMs: number): boolean {
    return nowMs - lane.deliveredAtMs <= this.#tuning.recentMs;
  }

  /** Sets the free credits aside for the members that have jobs, or probably have. */
  #reserve(nowMs: number): void {
    let free = this.#credits + this.#coming.credits;
    const slots = free + this.#used.total;
    const wanting: Member<Source>[] = [];
    for (const member of this.#busy) {
      const { reserved, membership } = member;
      free -= reserved * membership.weight;
      if (member.nextLane() !== undefined) {
        // A slow type starts few jobs and falls behind in virtual time. The lag is capped, or it would get all turns for hours.
        const lagMax = member.waitingSinceMs === undefined ? 0 : slots;
        member.pass = Math.max(member.pass, (this.#passes.get(membership.priority) ?? 0) - lagMax);
        member.waitingSinceMs ??= nowMs;
        wanting.push(member);
      } else if (reserved === 0) member.waitingSinceMs = undefined;
    }
    while (free > 0 && wanting.length > 0) {
      const member = wanting.reduce((best, other) => (comesFirst(other, best, nowMs) ? other : best));
      const lane = member.nextLane();
      const isKept = lane !== undefined && this.#kept.from(member, nowMs) >= free;
      this.#isKeeping ||= isKept;
      if (lane === undefined || isKept) wanting.splice(wanting.indexOf(member), 1);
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
      this.#passes.set(member.membership.priority, member.pass + (jobs - 1) * member.stride);
      member.pass += jobs * member.stride;
      member.waitingSinceMs = nowMs;
      this.#sentAtMs = nowMs;
    }
  }

  /**
   * Asks for the reserved jobs, and keeps a standing offer at each lane without a backlog, unless older jobs are known to wait elsewhere.
   */
  #offer(nowMs: number): void {
    const credits = this.#credits + this.#coming.credits;
    if (credits === 0) return;
    for (const { lanes, allowance, membership, hasOlderJobs } of this.#busy) {
      if (allowance === 0) continue;
      const part = Math.min(allowance, Math.ceil(credits / membership.weight / Math.max(1, this.#recentLanes)));
      const idlePart =
        this.#parts.sources.needsWideOffers === true
          ? Math.ceil(credits / membership.weight / Math.min(this.#members.size, WIDE_OFFER_PARTS_MAX))
          : 1;
      for (const lane of lanes) {
        const standing = this.#isRecent(lane, nowMs) ? part : Math.min(part, idlePart);
        if (lane.lacking > 0) lane.requestReserved();
        else if (lane.backlog !== 'none' || lane.hasUncovered || hasOlderJobs) continue;
        else if (lane.openCredits <= this.#tuning.refillAt * standing && lane.isUsable) lane.offer(standing);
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
    due.sort((one, other) => (comesFirst(one, other, nowMs) ? -1 : 1));
    this.#sendParked(due, nowMs);
  }

  /** Spends the unused credits on parked jobs, whatever they are reserved for. */
  #sendParked(members: Iterable<Member<Source>>, nowMs: number): void {
    let free = this.#credits;
    for (const member of members) {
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
    const slowMs = this.#tuning.waitActivations * this.#activationMs;
    const lingerMs = Math.max(this.#tuning.lingerMs, slowMs);
    const parkMs = this.#coming.credits > 0 ? FLOWING_FACTOR * lingerMs : lingerMs;
    const reservationMs = Math.max(RESERVATION_MS, slowMs);
    if (this.#coming.expire(nowMs - reservationMs)) for (const member of this.#members) member.unreserve();
    this.#survey(nowMs);
    this.#preferParked(nowMs, parkMs);
    const { idleLingerMs } = this.#tuning;
    const offerMs = Math.max(lingerMs, this.#grantedAtMs - this.#sentAtMs >= idleLingerMs ? idleLingerMs : 0);
    const isFull = this.#credits + this.#coming.credits === 0 && nowMs - this.#grantedAtMs >= offerMs;
    const lowest = Math.min(...[...this.#members].map(({ membership }) => membership.priority));
    for (const { lanes, allowance, membership } of this.#members) {
      for (const lane of lanes) {
        lane.expire(nowMs, parkMs, reservationMs);
        if (!lane.isOpen || !(isFull || allowance === 0) || lane.source.reach?.isAwaited === true) continue;
        void lane.withdraw();
        // Jobs may come unseen from now on, and must be looked for before lower priorities are served.
        if (lane.backlog === 'none' && membership.priority > lowest) lane.backlog = 'likely';
      }
    }
  }
}

function comesFirst<Source extends JobTarget>(one: Member<Source>, other: Member<Source>, nowMs: number): boolean {
  const isOverdue = ({ waitingSinceMs = nowMs, reserved }: Member<Source>): boolean =>
    nowMs - waitingSinceMs >= LOW_PRIORITY_WAIT_MS_MAX && reserved === 0;
  if (isOverdue(one) !== isOverdue(other)) return isOverdue(one);
  if (one.membership.priority !== other.membership.priority) return one.membership.priority > other.membership.priority;
  // Only a difference of a whole job counts, so that shares and weights also hold with fewer slots than they need.
  const lead = other.load - one.load;
  if (lead >= one.stride - ROUNDING) return true;
  if (-lead >= other.stride - ROUNDING) return false;
  return one.pass + one.reserved * one.stride < other.pass + other.reserved * other.stride;
}
