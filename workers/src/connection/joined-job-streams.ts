/**
 * Job streams that work like one. A broker limits the subscriptions on a stream, and a worker may
 * have more job types than that.
 */
import type { ReportProgressRequest, WriteJournalRequest, WrittenJournal } from '@millrace/client';
import {
  asGatewayError,
  type GatewayError,
  type JobCommand,
  type JobStream,
  type JobStreamSubscription,
  type RawJob,
  type Subscription,
} from './gateway.ts';

/** Subscriptions on one stream, at most: the limit of our broker. */
export const SUBSCRIPTIONS_MAX = 256;

interface StreamWithCount {
  readonly opened: Promise<JobStream>;
  subscriptions: number;
}

/** Opens a further stream when all others are full. When one of them ends, all end. */
export class JoinedJobStreams implements JobStream {
  readonly closed: Promise<GatewayError | undefined>;
  /** The stream that carries the commands. The broker accepts them there for the jobs of all streams. */
  readonly #first: JobStream;
  readonly #open: () => Promise<JobStream>;
  readonly #streams: StreamWithCount[] = [];
  #isEnding = false;
  #resolveClosed: (error: GatewayError | undefined) => void = () => {};

  /** Opens the first stream. Rejects when that fails. */
  static async open(open: () => Promise<JobStream>): Promise<JobStream> {
    return new JoinedJobStreams(await open(), open);
  }

  private constructor(first: JobStream, open: () => Promise<JobStream>) {
    this.#first = first;
    this.#open = open;
    this.closed = new Promise((resolve) => {
      this.#resolveClosed = resolve;
    });
    this.#add(Promise.resolve(first));
  }

  get takesCommands(): boolean {
    return this.#first.takesCommands !== false;
  }

  async subscribe(request: Subscription, onJobs: (jobs: readonly RawJob[]) => void): Promise<JobStreamSubscription> {
    const stream = this.#streams.find(({ subscriptions }) => subscriptions < SUBSCRIPTIONS_MAX) ?? this.#add(this.#open());
    stream.subscriptions += 1;
    try {
      const subscription = await (await stream.opened).subscribe(request, onJobs);
      return {
        creditsMax: subscription.creditsMax,
        pool: subscription.pool,
        addCredits: (jobs) => subscription.addCredits(jobs),
        takeCredits: (jobs) => subscription.takeCredits(jobs),
        async unsubscribe() {
          await subscription.unsubscribe();
          stream.subscriptions -= 1;
        },
      };
    } catch (error) {
      stream.subscriptions -= 1;
      throw error;
    }
  }

  sendCommand(jobKey: RawJob['key'], command: JobCommand): Promise<void> {
    return this.#first.sendCommand(jobKey, command);
  }

  extendLease(jobKey: RawJob['key'], leaseMs: number, leaseToken?: string): Promise<void> {
    return this.#first.extendLease(jobKey, leaseMs, leaseToken);
  }

  writeJournal(request: WriteJournalRequest): Promise<WrittenJournal | undefined> | undefined {
    return this.#first.writeJournal?.(request);
  }

  reportProgress(request: ReportProgressRequest): Promise<unknown> | undefined {
    return this.#first.reportProgress?.(request);
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.allSettled(this.#streams.map(async ({ opened }) => (await opened).end()));
  }

  cancel(): void {
    this.#isEnding = true;
    for (const { opened } of this.#streams)
      opened.then(
        (stream) => stream.cancel(),
        () => {},
      );
  }

  #add(opened: Promise<JobStream>): StreamWithCount {
    const stream = { opened, subscriptions: 0 };
    this.#streams.push(stream);
    void this.#watch(stream);
    return stream;
  }

  /** Waits for the end of a stream. All others end with it, because the worker opens them anew together. */
  async #watch(stream: StreamWithCount): Promise<void> {
    const error = await stream.opened.then(({ closed }) => closed, asGatewayError);
    this.#streams.splice(this.#streams.indexOf(stream), 1);
    if (error || !this.#isEnding) this.cancel();
    if (error || this.#streams.length === 0) this.#resolveClosed(error);
  }
}
