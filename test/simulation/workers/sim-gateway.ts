/** The network between a worker and its broker: all three sources, with latency, outages and lost answers. */
import {
  asGatewayError,
  type CallLimits,
  GatewayError,
  type JobCommand,
  type JobGateway,
  type JobStream,
  type JobStreamEvents,
  type JobStreamSubscription,
  type PollRequest,
  type PushSink,
  type PushStream,
  type RawJob,
  type Subscription,
} from '../../../workers/src/connection/gateway.ts';
import type { Checker } from './checker.ts';
import type { Clock } from './clock.ts';
import type { SimBroker, SimVariables } from './sim-broker.ts';

/** Jobs that fit into the buffers of a push stream. */
const PUSH_WINDOW = 8;

const unavailable = () => new GatewayError('UNAVAILABLE', 'the connection broke');

export class SimGateway implements JobGateway {
  readonly #clock: Clock;
  readonly #broker: SimBroker;
  readonly #checker: Checker;
  readonly #latencyMs: number;
  /** Breaks each open stream and waiting poll. */
  readonly #open = new Set<(error?: GatewayError) => void>();
  readonly #streams = new Set<JobStreamEvents>();
  isDown = false;
  /** Whether the next answer is lost. */
  losesAnswer = (): boolean => false;

  constructor(clock: Clock, broker: SimBroker, checker: Checker, latencyMs: number) {
    this.#clock = clock;
    this.#broker = broker;
    this.#checker = checker;
    this.#latencyMs = latencyMs;
  }

  goDown(): void {
    this.isDown = true;
    for (const end of [...this.#open]) end(unavailable());
  }

  revoke(key: string): void {
    for (const events of this.#streams) this.#toWorker(() => events.onRevoked([key], 'canceled'));
  }

  poll(request: PollRequest, { signal }: CallLimits, onJobs: (jobs: readonly RawJob[]) => void): Promise<void> {
    this.#checker.requested(request);
    return new Promise((resolve, reject) => {
      const end = (error?: GatewayError, jobs: readonly RawJob[] = []) => {
        if (!this.#open.delete(end)) return;
        this.#broker.listeners.delete(look);
        signal?.removeEventListener('abort', cancel);
        this.#toWorker(() => {
          if (error) return reject(error);
          if (jobs.length > 0) onJobs(jobs);
          resolve();
        });
      };
      const cancel = () => end(new GatewayError('CANCELLED', 'cancelled'));
      const look = () => {
        const jobs = this.#open.has(end) ? this.#broker.activate(request, request.jobsMax) : [];
        if (jobs.length > 0) end(this.losesAnswer() ? unavailable() : undefined, jobs);
      };
      this.#open.add(end);
      signal?.addEventListener('abort', cancel);
      this.#toBroker(() => {
        if (this.isDown || !this.#open.has(end)) return end(unavailable());
        this.#broker.listeners.add(look);
        look();
        this.#clock.after(request.waitMs, end);
      });
    });
  }

  openPush(subscription: Subscription, sink: PushSink): PushStream {
    this.#checker.requested(subscription);
    const buffer: RawJob[] = [];
    let isReading = true;
    let room = PUSH_WINDOW;
    const known = new Set(this.#broker.inState('waiting'));
    const read = () => {
      while (isReading && buffer.length > 0) {
        room += 1;
        sink.onJob(buffer.shift() as RawJob);
      }
    };
    // The stream leaves jobs to the polls that were there before it, or that came while it had no room.
    const look = () => {
      const waiting = this.#broker.inState('waiting');
      const fresh = waiting.filter((job) => !known.has(job)).length;
      for (const job of this.#broker.activate(subscription, Math.min(room, fresh))) {
        room -= 1;
        this.#toWorker(() => (buffer.push(job), read()));
      }
      known.clear();
      for (const job of this.#broker.inState('waiting')) known.add(job);
    };
    const end = (error?: GatewayError) => {
      if (!this.#open.delete(end)) return;
      this.#broker.listeners.delete(look);
      this.#toWorker(() => {
        for (const job of buffer.splice(0)) if (!error) sink.onJob(job);
        sink.onEnd(error);
      });
    };
    this.#open.add(end);
    this.#toBroker(() => (this.isDown ? end(unavailable()) : this.#open.has(end) && this.#broker.listeners.add(look)));
    const resume = () => {
      isReading = true;
      this.#clock.worker.soon(read);
    };
    return { pause: () => void (isReading = false), resume, cancel: () => end() };
  }

  async openJobStream(events: JobStreamEvents): Promise<JobStream> {
    await this.#call(() => {});
    const looks = new Set<() => void>();
    let resolve = (_error: GatewayError | undefined) => {};
    const closed = new Promise<GatewayError | undefined>((fulfil) => (resolve = fulfil));
    const end = (error?: GatewayError) => {
      if (!this.#open.delete(end)) return;
      this.#streams.delete(events);
      for (const look of looks) this.#broker.listeners.delete(look);
      this.#toWorker(() => resolve(error));
    };
    this.#open.add(end);
    this.#streams.add(events);
    if (this.isDown) end(unavailable());
    return {
      closed,
      subscribe: (subscription, onJobs) => this.#subscribe(subscription, onJobs, looks, () => this.#open.has(end)),
      sendCommand: (key, command) => this.sendCommand(key, command),
      extendLease: (key, leaseMs, leaseToken) => this.extendLease(key, leaseMs, undefined, leaseToken),
      end: async () => this.#toBroker(end),
      cancel: () => end(),
    };
  }

  sendCommand(key: string, command: JobCommand): Promise<void> {
    this.#checker.sent(key, command);
    return this.#call(() => this.#broker.apply(key, command));
  }

  extendLease(key: string, leaseMs: number, _limits: unknown, leaseToken?: string): Promise<void> {
    this.#checker.fenced('a renewal', key, leaseToken);
    return this.#call(() => this.#broker.extend(key, leaseMs, leaseToken));
  }

  progress(key: string, variables: object): Promise<void> {
    return this.saveCheckpoint(key, undefined, variables);
  }

  saveCheckpoint(key: string, leaseToken: string | undefined, variables: object): Promise<void> {
    const { page } = variables as SimVariables;
    this.#checker.saved(key, page, leaseToken);
    return this.#call(() => this.#broker.saveCheckpoint(key, page, leaseToken));
  }

  handOver(key: string, leaseToken: string): Promise<void> {
    this.#checker.handedOver(key);
    return this.#call(() => this.#broker.handOver(key, leaseToken));
  }

  async close(): Promise<void> {}

  async #subscribe(
    subscription: Subscription,
    onJobs: (jobs: readonly RawJob[]) => void,
    looks: Set<() => void>,
    isOpen: () => boolean,
  ): Promise<JobStreamSubscription> {
    this.#checker.requested(subscription);
    let credits = 0;
    const look = () => {
      const jobs = isOpen() && looks.has(look) ? this.#broker.activate(subscription, credits) : [];
      credits -= jobs.length;
      if (jobs.length > 0) this.#toWorker(() => onJobs(jobs));
    };
    const take = (count: number) => {
      const returned = Math.min(count, credits);
      credits -= returned;
      return returned;
    };
    await this.#call(() => isOpen() && looks.add(look) && this.#broker.listeners.add(look), false);
    return {
      creditsMax: 1_000,
      addCredits: (count) => this.#toBroker(() => ((credits += count), look())),
      takeCredits: (count) => this.#call(() => take(count), false),
      unsubscribe: () => this.#call(() => void looks.delete(look), false),
    };
  }

  #call<T>(apply: () => T, mayBeLost = true): Promise<T> {
    return new Promise((resolve, reject) =>
      this.#toBroker(() => {
        try {
          if (this.isDown) throw unavailable();
          const answer = apply();
          if (mayBeLost && this.losesAnswer()) throw unavailable();
          this.#toWorker(() => resolve(answer));
        } catch (error) {
          this.#toWorker(() => reject(asGatewayError(error)));
        }
      }),
    );
  }

  #toBroker(run: () => unknown): void {
    this.#clock.after(this.#latencyMs, run);
  }

  #toWorker(run: () => unknown): void {
    this.#clock.worker.after(this.#latencyMs, run);
  }
}
