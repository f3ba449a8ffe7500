/**
 * Keeps Millrace's job stream to one cluster open. After a failure, it reopens the stream with backoff and renews the subscriptions. It
 * also carries job commands while the stream is open.
 *
 * Each credit lets the broker send one job, and a pool holds the credits of several subscriptions. A job session is the same protocol over
 * long polls or a server stream; all its calls must reach the same gateway.
 */
import type { ReportProgressRequest, WriteJournalRequest, WrittenJournal } from '@millrace/client';
import { type Backoff, createBackoff } from '../time/backoff.ts';
import { type Timing, within } from '../time/timing.ts';
import type { ClusterHealth } from './cluster-health.ts';
import {
  asGatewayError,
  type CallLimits,
  GatewayError,
  type JobCommand,
  type JobGateway,
  type JobStream,
  type JobStreamSubscription,
  type RawJob,
  type Status,
  type Subscription,
} from './gateway.ts';
import { JoinedJobStreams } from './joined-job-streams.ts';
import { ResultWaits, type Waiter } from './result-wait.ts';
import { wasOpenForLong } from './stream-age.ts';

/** The events of a subscription, for the code that fetches one job type. */
export interface JobStreamListener {
  /** The subscription is open on the present stream. It has no credits yet. */
  onReady(subscription: JobStreamSubscription): void;
  onJobs(jobs: readonly RawJob[]): void;
  /** The stream has ended, and its credits with it. `onReady` follows when it is open again. */
  onLost(): void;
  /** The broker refused the subscription. */
  onRefused(error: GatewayError): void;
  /** The broker does not offer the stream. `cause` is given when that is found out. */
  onUnsupported(cause?: GatewayError): void;
}

/** A subscription of the channel. It outlives the streams that carry it. */
export interface ChannelSubscription {
  /** Subscribes again after a refusal. */
  retry(): void;
  /** Ends the subscription. Resolves when no job can arrive any more. */
  close(): Promise<void>;
}

export type JobStreamChannelState = 'idle' | 'opening' | 'open' | 'ending' | 'waiting' | 'unsupported' | 'closed';

interface SubscriptionState {
  readonly request: Subscription;
  readonly listener: JobStreamListener;
  /** The subscription on the present stream. */
  current: JobStreamSubscription | undefined;
  /** The stream that has been asked for it, and has not refused. */
  askedStream: JobStream | undefined;
  /** Resolves when that stream has answered, or has ended. */
  answered: Promise<void> | undefined;
  isClosed: boolean;
}

type RevokedListener = (jobKeys: readonly string[], reason: string) => void;

/** Longest wait for the first message on a new stream, in milliseconds. */
const FIRST_MESSAGE_MS_MAX = 5_000;
/** After so many streams without any message the broker counts as one without job streams. */
const SILENT_STREAMS_MAX = 2;
/** After so many job sessions in a row that did not open, or whose calls missed their gateway, sessions count as not offered. */
const FAILED_SESSIONS_MAX = 3;
/** Longest wait for the broker to end the stream after our half-close, in milliseconds. */
const END_MS_MAX = 1_000;
/** A stream that lived so long resets the backoff, in milliseconds. */
const STABLE_MS_MIN = 1_000;
/** Statuses by which gateways and proxies say that they have no such service. */
const unsupportedStatuses: ReadonlySet<Status> = new Set(['UNIMPLEMENTED', 'PERMISSION_DENIED', 'NOT_FOUND']);

/** The job stream of one cluster. It connects with its first subscription. */
export class JobStreamChannel {
  readonly #open: JobGateway['openJobStream'];
  readonly #isSession: boolean;
  readonly #health: ClusterHealth;
  readonly #timing: Timing;
  readonly #backoff: Backoff;
  readonly #waits: ResultWaits;
  readonly #closing = new AbortController();
  readonly #subscriptions = new Set<SubscriptionState>();
  readonly #revokedListeners: RevokedListener[] = [];
  #state: JobStreamChannelState = 'idle';
  #stream: JobStream | undefined;
  /** Streams in a row on which no message came. */
  #silentStreams = 0;
  #failedSessions = 0;
  #unsubscribing = 0;
  #hasEverAnswered = false;

  /** With `sessionWaitMs`, job sessions carry the stream. */
  constructor(gateway: JobGateway, health: ClusterHealth, timing: Timing, sessionWaitMs?: number) {
    const openSession = gateway.openJobSession?.bind(gateway);
    this.#open =
      sessionWaitMs === undefined ? gateway.openJobStream?.bind(gateway) : openSession && ((events) => openSession(events, sessionWaitMs));
    this.#isSession = sessionWaitMs !== undefined;
    this.#health = health;
    this.#timing = timing;
    this.#backoff = createBackoff(timing);
    this.#waits = new ResultWaits(timing);
  }

  get state(): JobStreamChannelState {
    return this.#state;
  }

  get takesCommands(): boolean {
    return this.#state === 'open' && this.#stream?.takesCommands !== false;
  }

  /** Jobs may still arrive for a subscription that was closed. */
  get isUnsubscribing(): boolean {
    return this.#unsubscribing > 0;
  }

  subscribe(request: Subscription, listener: JobStreamListener): ChannelSubscription {
    const subscription: SubscriptionState = {
      request,
      listener,
      current: undefined,
      askedStream: undefined,
      answered: undefined,
      isClosed: false,
    };
    this.#subscriptions.add(subscription);
    if (!this.#open) this.#state = 'unsupported';
    if (this.#state === 'unsupported') this.#timing.soon(() => listener.onUnsupported());
    else if (this.#state === 'idle') void this.#keepOpen();
    else this.#subscribe(subscription);
    return {
      retry: () => this.#subscribe(subscription),
      close: () => this.#unsubscribe(subscription),
    };
  }

  /**
   * Sends a command for a job over the open stream. Rejects with UNAVAILABLE when there is none, or
   * when it ends before the result.
   */
  sendCommand(jobKey: RawJob['key'], command: JobCommand, limits: CallLimits, waiter: Waiter): void {
    this.#call((stream) => stream.sendCommand(jobKey, command), limits, waiter);
  }

  /** Sets the lease to end `leaseMs` milliseconds from now. Rejects like `sendCommand`. */
  extendLease(jobKey: RawJob['key'], leaseMs: number, limits: CallLimits, leaseToken?: string): Promise<void> {
    return new Promise((resolve, reject) =>
      this.#call((stream) => stream.extendLease(jobKey, leaseMs, leaseToken), limits, { resolve, reject }),
    );
  }

  /** Gives undefined if the write needs a call of its own. Rejects like `sendCommand`. */
  writeJournal(request: WriteJournalRequest, limits: CallLimits): Promise<WrittenJournal | undefined> | undefined {
    const written = this.takesCommands ? this.#stream?.writeJournal?.(request) : undefined;
    return written && new Promise((resolve, reject) => this.#waits.add(written, limits, { resolve, reject }));
  }

  /** Gives undefined if the report needs a call of its own. Rejects like `sendCommand`. */
  reportProgress(request: ReportProgressRequest, limits: CallLimits): Promise<unknown> | undefined {
    const written = this.takesCommands ? this.#stream?.reportProgress?.(request) : undefined;
    return written && new Promise((resolve, reject) => this.#waits.add(written, limits, { resolve, reject }));
  }

  /** Calls the listener when the broker takes jobs away from this worker. */
  onRevoked(listener: RevokedListener): void {
    this.#revokedListeners.push(listener);
  }

  /** A broker that did not offer the stream may offer it now: the next subscription tries again. */
  retryUnsupported(): void {
    if (this.#state !== 'unsupported' || !this.#open) return;
    this.#state = 'idle';
    this.#silentStreams = 0;
    this.#failedSessions = 0;
    this.#hasEverAnswered = false;
  }

  /** Ends the stream after the last result, or one second later. */
  close(): void {
    this.#closing.abort();
    this.#endStream();
    if (this.#state === 'idle') this.#state = 'closed';
  }

  #call(send: (stream: JobStream) => Promise<void>, limits: CallLimits, waiter: Waiter): void {
    if (this.#stream && this.#state === 'open') this.#waits.add(send(this.#stream), limits, waiter);
    else waiter.reject(new GatewayError('UNAVAILABLE', 'The job stream is not open', { isUnreached: true }));
  }

  async #keepOpen(): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted && this.#subscriptions.size > 0) {
      this.#state = 'waiting';
      if (!(await this.#health.acquire(signal))) break;
      const openedAtMs = this.#timing.now();
      const error = await this.#runStream();
      this.#state = 'waiting';
      this.#failedSessions = error && this.#isFailedSession(error, openedAtMs) ? this.#failedSessions + 1 : 0;
      if (error && this.#isUnsupported(error)) {
        this.#health.abandoned();
        this.#state = 'unsupported';
        for (const { listener } of [...this.#subscriptions]) listener.onUnsupported(error);
        return;
      }
      if (this.#timing.now() - openedAtMs >= STABLE_MS_MIN) this.#backoff.reset();
      const isFault = error && !wasOpenForLong(openedAtMs, this.#timing.now());
      if (isFault) this.#health.failed(error.status, error.message, error.isUnreached);
      else this.#health.abandoned();
      // Back off in addition to the health's delay. Otherwise a stream that opens and ends at once would be reopened in a hot loop.
      if (!error?.isUnreached) await this.#backoff.wait(signal);
    }
    this.#state = signal.aborted ? 'closed' : 'idle';
  }

  /** Opens a stream and waits for its end. Resolves with the error that ended it. */
  async #runStream(): Promise<GatewayError | undefined> {
    this.#state = 'opening';
    try {
      const open = this.#open?.bind(undefined, {
        onRevoked: (jobKeys, reason) => {
          for (const listener of this.#revokedListeners) listener(jobKeys, reason);
        },
        onDrain: () => this.#endStream(),
      });
      if (!open) return new GatewayError('UNIMPLEMENTED', 'This transport has no job streams');
      const stream = await JoinedJobStreams.open(open);
      this.#stream = stream;
      if (this.#closing.signal.aborted) this.#endStream();
      // A session gets twice the time, because its first message takes two round trips.
      const cancelTimer = this.#timing.after(FIRST_MESSAGE_MS_MAX * (this.#isSession ? 2 : 1), () => {
        if (this.#state !== 'opening') return;
        this.#silentStreams += 1;
        stream.cancel();
      });
      for (const subscription of this.#subscriptions) this.#subscribe(subscription);
      const error = await stream.closed;
      cancelTimer();
      return error;
    } catch (error) {
      return asGatewayError(error);
    } finally {
      this.#loseStream();
    }
  }

  /** An intermediary may refuse an unknown method with any status, and a load balancer may never choose the session's gateway. */
  #isFailedSession({ status, isUnreached }: GatewayError, openedAtMs: number): boolean {
    if (!this.#isSession || isUnreached) return false;
    return !this.#hasEverAnswered || (status === 'NOT_FOUND' && !wasOpenForLong(openedAtMs, this.#timing.now()));
  }

  /** A stream that once worked is given up only when the broker says that it has none any more. */
  #isUnsupported({ status }: GatewayError): boolean {
    if (status === 'UNIMPLEMENTED' || this.#failedSessions >= FAILED_SESSIONS_MAX) return true;
    return !this.#hasEverAnswered && (unsupportedStatuses.has(status) || this.#silentStreams >= SILENT_STREAMS_MAX);
  }

  #subscribe(subscription: SubscriptionState): void {
    const stream = this.#stream;
    // After a refusal the stream may open again before the next try: then it has been asked already.
    if (!stream || subscription.isClosed || subscription.askedStream === stream || this.#state === 'ending') return;
    subscription.askedStream = stream;
    subscription.answered = this.#ask(stream, subscription);
  }

  async #ask(stream: JobStream, subscription: SubscriptionState): Promise<void> {
    try {
      // A pool may have credits already, so jobs can arrive before this function goes on.
      let early: RawJob[] | undefined = [];
      const { request, listener } = subscription;
      const current = await stream.subscribe(request, (jobs) => (early ? early.push(...jobs) : listener.onJobs(jobs)));
      this.#answered(stream);
      if (this.#stream === stream && subscription.isClosed) {
        await current.unsubscribe();
        // These jobs will be given back. The worker never counted the pool credits that they used, so replace those at the broker.
        if (early.length > 0) current.pool?.addCredits(early.length * (request.pool?.weight ?? 1));
      } else if (this.#stream === stream) {
        subscription.current = current;
        listener.onReady(current);
      }
      const jobs = early;
      early = undefined;
      if (jobs.length > 0) listener.onJobs(jobs);
    } catch (error) {
      if (this.#stream !== stream || subscription.isClosed) return;
      const refusal = asGatewayError(error);
      // With these statuses the whole stream ends, which `#keepOpen` sees. All others refuse this
      // subscription alone.
      if (unsupportedStatuses.has(refusal.status) || refusal.status === 'UNAVAILABLE' || refusal.status === 'CANCELLED') return;
      subscription.askedStream = undefined;
      this.#answered(stream);
      subscription.listener.onRefused(refusal);
    }
  }

  async #unsubscribe(subscription: SubscriptionState): Promise<void> {
    subscription.isClosed = true;
    this.#subscriptions.delete(subscription);
    const { current } = subscription;
    subscription.current = undefined;
    this.#unsubscribing += 1;
    // It fails only when the stream has ended, and then no job can arrive any more.
    if (current) await current.unsubscribe().catch(() => {});
    // The pool of an open stream may pay for jobs of a subscription that is not answered yet.
    else if (this.#state === 'open') await subscription.answered;
    this.#unsubscribing -= 1;
  }

  /** The broker has answered on this stream. */
  #answered(stream: JobStream): void {
    if (this.#stream !== stream) return;
    this.#silentStreams = 0;
    this.#hasEverAnswered = true;
    if (this.#state === 'opening') this.#state = 'open';
    this.#health.succeeded();
  }

  /** Half-closes the stream. The broker ends it after the last result. */
  #endStream(): void {
    const stream = this.#stream;
    if (!stream || this.#state === 'ending') return;
    this.#state = 'ending';
    void within(this.#timing, END_MS_MAX, stream.end()).then((hasEnded) => {
      if (!hasEnded) stream.cancel();
    });
  }

  #loseStream(): void {
    this.#stream = undefined;
    for (const subscription of this.#subscriptions) {
      if (!subscription.current) continue;
      subscription.current = undefined;
      subscription.listener.onLost();
    }
  }
}
