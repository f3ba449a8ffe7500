/**
 * This member's demands for jobs at one partition. A *demand* is a subscription to jobs of one type, with credits: each credit allows one
 * more job. The demands are attached to the local replica while it leads. Otherwise they are registered at the leader, in a *session* that
 * is replaced whenever the leader changes.
 */
import type { Problem } from '../../../core/protocol/problem.ts';
import { CancelNotices } from '../../partition/replica/jobs/cancel-notices.ts';
import type {
  ActivatedJob,
  CanceledJob,
  CanceledJobsListener,
  JobDemand,
  JobSubscription,
  Partition,
} from '../../partition/replica/partition.ts';
import type { Cancel } from '../../platform/timers.ts';
import type { ProxyParts } from './command-sender.ts';
import { DemandSession } from './demand-session.ts';
import type { HeldJobs } from './held-jobs.ts';
import { type DeliveryMessage, encodeReceipt } from './jobs-codec.ts';

/** Pause before the demands are registered again after a failure, in milliseconds. */
const REGISTER_PAUSE_MS = 100;
/** After this time without a change, the leader is asked whether it still knows the demands, in ms. */
const CHECK_MS = 10_000;

export class JobDemands {
  readonly #partitionId: number;
  readonly #parts: ProxyParts;
  /** The replica of this member, if it has one. */
  #local: Partition | undefined;
  readonly #held: HeldJobs;
  readonly #demands = new Map<number, ProxyDemand>();
  readonly #canceled = new CancelNotices();
  #lastDemand = 0;
  /** Sessions are numbered by the time, so that those of a new process are higher. */
  #lastSession: number;
  /** Undefined while this member leads, or while there is nothing to register. */
  #session: DemandSession | undefined;
  #cancelTimer: Cancel | undefined;
  #isClosed = false;

  constructor(partitionId: number, parts: ProxyParts, held: HeldJobs) {
    this.#partitionId = partitionId;
    this.#parts = parts;
    this.#held = held;
    this.#lastSession = parts.platform.clock.nowMs();
  }

  /** Sets the replica of this member, or undefined when it has none any more. Call {@link leaderChanged} afterwards. */
  setLocal(local: Partition | undefined): void {
    this.#local = local;
  }

  /** Opens a demand, which has no credits at first. */
  open(subscription: JobSubscription): JobDemand {
    const demand = new ProxyDemand(++this.#lastDemand, { ...subscription, gateway: this.#parts.gateway }, this);
    this.#demands.set(demand.id, demand);
    if (this.#leads) demand.attach(this.#local);
    return demand;
  }

  /** Calls the listener when activated jobs are canceled. The leader tells only registered members, so this registers, too. */
  onCanceled(listener: CanceledJobsListener): Cancel {
    const stop = this.#canceled.listen(listener);
    if (this.#session === undefined) this.#register();
    return stop;
  }

  /** Handles a notice of the leader, which may be this member. */
  canceled(jobs: readonly CanceledJob[]): void {
    for (const job of jobs) this.#canceled.add(job);
  }

  /** Called by a demand when it is closed, or gets new credits while another member leads. */
  changed(demand: ProxyDemand): void {
    if (demand.isClosed) this.#demands.delete(demand.id);
    if (this.#session === undefined) this.#register();
    else this.#session.change(demand);
  }

  /** Resolves with whether the leader has found jobs for the credits of a demand. */
  probe(demand: ProxyDemand): Promise<boolean> {
    return this.#session?.probe(demand) ?? Promise.resolve(false);
  }

  /** Gives jobs to a worker, and remembers them. */
  deliver(demand: ProxyDemand, jobs: readonly ActivatedJob[], truncated: boolean): boolean | Promise<boolean> {
    const accepted = demand.receive(jobs, truncated);
    if (accepted !== false) this.#held.add(jobs);
    return accepted;
  }

  /** Handles activated jobs of the leader. */
  async receive(from: string, { session, id, jobs, truncated }: DeliveryMessage): Promise<Uint8Array | Problem> {
    const demand = this.#demands.get(id);
    const isCurrent = this.#session?.leader === from && this.#session.number === session;
    if (demand === undefined || !isCurrent) return { problem: `demand ${id} of registration ${session} was closed` };
    const isAccepted = await this.deliver(demand, jobs, truncated);
    return encodeReceipt({ isAccepted, granted: demand.granted, received: demand.received });
  }

  /** Must be called when the partition has another leader, or the same one in a new term. */
  leaderChanged(): void {
    const local = this.#leads ? this.#local : undefined;
    for (const demand of this.#demands.values()) demand.attach(local);
    this.#register();
  }

  /**
   * Registers again if `member` is the leader of the current session. Call it when that member asks for it, and when a connection to it was
   * opened or has ended.
   */
  registerAt(member: string): void {
    if (this.#session?.leader === member) this.#register();
  }

  /** Refuses all deliveries that are on their way. The leader then returns their jobs to the queue. */
  renewSession(): void {
    if (this.#session !== undefined) this.#register();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#session?.close();
  }

  get #leader(): string | undefined {
    return this.#parts.leaders.leaderOf(this.#partitionId);
  }

  get #leads(): boolean {
    return this.#local !== undefined && this.#leader === this.#parts.peers.id;
  }

  /** Begins a new session at the current leader, if another member leads. */
  #register(): void {
    this.#cancelTimer?.();
    this.#session?.close();
    this.#session = undefined;
    const leader = this.#leader;
    if (this.#isClosed || leader === undefined || leader === this.#parts.peers.id) return;
    const heldJobs = (): readonly number[] => this.#held.keys();
    // A member that has ever had a demand registers even if none is open: a job may have been activated for it and never delivered.
    if (this.#lastDemand === 0 && !this.#canceled.hasListeners && heldJobs().length === 0) return;
    const { peers, gateway } = this.#parts;
    const failed = (): void => this.#after(REGISTER_PAUSE_MS, () => this.#register());
    const { timers } = this.#parts.platform;
    const parts = { partitionId: this.#partitionId, number: ++this.#lastSession, leader, peers, timers, gateway, heldJobs, failed };
    this.#session = new DemandSession(parts, this.#demands.values());
    this.#after(CHECK_MS, () => this.#check());
  }

  #check(): void {
    this.#session?.check();
    this.#after(CHECK_MS, () => this.#check());
  }

  #after(delayMs: number, run: () => void): void {
    this.#cancelTimer?.();
    if (!this.#isClosed) this.#cancelTimer = this.#parts.platform.timers.schedule(delayMs, run);
  }
}

/** One demand, with its credits wherever the leader is. */
export class ProxyDemand implements JobDemand {
  readonly id: number;
  readonly subscription: JobSubscription;
  readonly #owner: JobDemands;
  /** The demand at the replica of this member, while that leads. */
  #local: JobDemand | undefined;
  #probes: ((found: boolean) => void)[] = [];
  granted = 0;
  received = 0;
  isClosed = false;

  constructor(id: number, subscription: JobSubscription, owner: JobDemands) {
    this.id = id;
    this.subscription = subscription;
    this.#owner = owner;
  }

  get openCredits(): number {
    return this.isClosed ? 0 : this.granted - this.received;
  }

  request(count: number): void {
    if (this.isClosed || count <= 0) return;
    this.granted += count;
    if (this.#local === undefined) this.#owner.changed(this);
    else this.#local.request(count);
  }

  close(): Promise<void> {
    if (this.isClosed) return Promise.resolve();
    this.isClosed = true;
    this.#endProbes(false);
    this.#owner.changed(this);
    return this.#local?.close() ?? Promise.resolve();
  }

  firstDelivery(): Promise<boolean> {
    if (this.openCredits === 0) return Promise.resolve(false);
    if (this.#local !== undefined) return this.#local.firstDelivery();
    return new Promise((resolve) => {
      this.#probes.push(resolve);
      // An answer that comes after the delivery says nothing about credits that were granted since.
      void this.#owner.probe(this).then((found) => this.#probes.includes(resolve) && this.#endProbes(found));
    });
  }

  /** Moves the open credits to the replica of this member, or away from it. */
  attach(partition: Partition | undefined): void {
    void this.#local?.close();
    const deliver: JobSubscription['deliver'] = (jobs, truncated) => this.#owner.deliver(this, jobs, truncated);
    this.#local = partition?.openJobDemand({ ...this.subscription, deliver });
    this.#local?.request(this.openCredits);
  }

  /** Gives jobs to the worker. False when it has no credits for them any more. */
  receive(jobs: readonly ActivatedJob[], truncated: boolean): boolean | Promise<boolean> {
    if (jobs.length > this.openCredits) return false;
    this.received += jobs.length;
    const accepted = this.subscription.deliver(jobs, truncated);
    this.#endProbes(accepted !== false);
    return accepted;
  }

  #endProbes(found: boolean): void {
    for (const probe of this.#probes.splice(0)) probe(found);
  }
}
