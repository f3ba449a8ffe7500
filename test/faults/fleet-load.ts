/**
 * Clients and workers of a fleet. Instances are created at a fixed rate, whether or not earlier calls have an answer, as
 * independent users do. Half of them wait for a message, which mostly goes to another cluster than theirs.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { type Client, type Duration, type Job, MillraceError } from '@millrace/client';
import type { Outcome } from './durability/promises.ts';
import { type JobSource, jobSources, type LoadVariables } from './job-sources.ts';
import { Ledger } from './ledger.ts';
import { outcomeOf } from './outcome.ts';

/** Time between two creates, and before a call is made again, in milliseconds. */
const CREATE_MS = 50;
const REPEAT_MS = 250;
const BACKOFF_MS_MAX = 2_000;
/** Longest time for the last jobs after the last fault, in milliseconds. The machine may be busy. */
const REST_MS_MAX = 60_000;
const RUN = 'fleet';

export interface FleetLoadOptions {
  /** Time for which a worker gets a job, in milliseconds. Above a minute, a job that is leased to nobody counts as lost. */
  readonly leaseMs: number;
  /** A cluster cannot be removed while it has messages. */
  readonly timeToLive: Duration;
}

/** One create. Times are monotonic, in milliseconds. */
export interface Create {
  readonly sentMs: number;
  confirmed?: { readonly atMs: number; readonly clusterId: number };
}

export class FleetLoad {
  readonly ledger = new Ledger();
  /** In the order in which they were sent. */
  readonly creates: Create[] = [];
  /** Calls that have failed after the retries of the client, as sentences. */
  readonly failures: string[] = [];
  readonly #options: FleetLoadOptions;
  readonly #noMoreInstances = new AbortController();
  readonly #noMoreJobs = new AbortController();
  /** What clients and workers are doing. */
  readonly #running = new Set<Promise<void>>();
  #workers: readonly Promise<void>[] = [];
  /** For each job source, when it has brought the newest job. */
  readonly #newestJobMs = new Map<string, number>();

  constructor(options: FleetLoadOptions) {
    this.#options = options;
  }

  async deploy(client: Client): Promise<void> {
    for (const model of ['../models/service-task.bpmn', 'message-then-task.bpmn']) await client.deploy(new URL(model, import.meta.url));
  }

  /**
   * Creates `count` instances without their messages, and publishes as many messages without their instances. Resolves
   * with a function that supplies the other halves.
   */
  async leaveWaiting(client: Client, count: number): Promise<(later: Client) => Promise<void>> {
    const labels = (): number[] => Array.from({ length: count }, () => this.ledger.creating(true));
    const [instances, messages] = [labels(), labels()];
    const run = async (by: Client, created: readonly number[], published: readonly number[]): Promise<void> =>
      void (await Promise.all([
        ...created.map((label) => this.#create(by, label, 'message-then-task')),
        ...published.map((label) => this.#publish(by, label)),
      ]));
    await run(client, instances, messages);
    return (later) => run(later, messages, instances);
  }

  /** Starts the clients, and one worker for each kind of job source. */
  start(client: Client): void {
    this.#track(this.#createAll(client));
    this.#workers = [...jobSources].map(([name, source]) => this.#work(client, name, source));
  }

  /** Names of the job sources that have brought no job since this time. Short polls are left out: waiting workers are quicker. */
  idleSources(timeMs: number): readonly string[] {
    return [...jobSources.keys()].filter((name) => name !== 'short polls' && (this.#newestJobMs.get(name) ?? 0) < timeMs);
  }

  /** Creates no further instances, and waits for the jobs of all that are known to exist. The workers go on. */
  async finish(): Promise<void> {
    this.#noMoreInstances.abort();
    const endMs = performance.now() + REST_MS_MAX;
    while ((this.#running.size > 0 || this.ledger.open.length > 0) && performance.now() < endMs) await pause(CREATE_MS);
  }

  async stop(): Promise<void> {
    this.#noMoreInstances.abort();
    this.#noMoreJobs.abort();
    await Promise.all(this.#workers);
  }

  #track(work: Promise<void>): void {
    this.#running.add(work);
    void work.then(() => this.#running.delete(work));
  }

  async #createAll(client: Client): Promise<void> {
    const startMs = performance.now();
    for (let number = 0; !this.#noMoreInstances.signal.aborted; number++) {
      const label = this.ledger.creating(number % 2 === 0);
      if (number % 2 === 1) this.#track(this.#create(client, label, 'service-task'));
      else {
        this.#track(this.#create(client, label, 'message-then-task'));
        // Every other message comes before its instance waits.
        this.#track(pause(number % 4 === 0 ? 0 : REPEAT_MS).then(() => this.#publish(client, label)));
      }
      await pause(Math.max(0, startMs + (number + 1) * CREATE_MS - performance.now()));
    }
  }

  async #create(client: Client, label: number, processId: string): Promise<void> {
    const create: Create = { sentMs: performance.now() };
    this.creates.push(create);
    const outcome = await this.#call(`the create of instance ${label}`, async () => {
      const { processInstanceKey } = await client.createInstance({ processId, variables: { label, run: RUN, orderId: String(label) } });
      create.confirmed = { atMs: performance.now(), clusterId: clusterOf(processInstanceKey) };
      this.ledger.created(label, 'acknowledged', processInstanceKey);
    });
    if (outcome === 'refused') this.ledger.created(label, outcome);
  }

  /** The message has no id, so any cluster takes it. It is published until that is confirmed; its instance takes one copy. */
  #publish(client: Client, label: number): Promise<void> {
    const message = { name: 'paid', correlationKey: String(label), timeToLive: this.#options.timeToLive, variables: { paid: label } };
    return this.#repeat(
      async () => (await this.#call(`the message of instance ${label}`, () => client.publishMessage(message))) === 'acknowledged',
    );
  }

  #work(client: Client, name: string, source: JobSource): Promise<void> {
    const handle = async (job: Job<LoadVariables>, askedAtMs: number, complete: (key: string) => Promise<unknown>): Promise<void> => {
      this.#newestJobMs.set(name, performance.now());
      this.#track(this.#complete(client, job, askedAtMs, complete));
    };
    const wish = { client, streaming: client, type: 'work', leaseMs: this.#options.leaseMs, signal: this.#noMoreJobs.signal, handle };
    return this.#repeat(() => this.#call(`a call of ${name}`, () => source(wish)).then(() => false), REPEAT_MS);
  }

  /** As our workers do, it reports a job until the answer is clear: first by its source, then by any proxy. */
  #complete(client: Client, got: Job<LoadVariables>, askedAtMs: number, bySource: (key: string) => Promise<unknown>): Promise<void> {
    const job = { key: got.key, instanceKey: got.processInstanceKey, label: got.variables.label, paid: got.variables.paid };
    this.ledger.received(job, askedAtMs);
    let complete = bySource;
    return this.#repeat(async () => {
      let isGone = false;
      const outcome = await this.#call(`the completion of instance ${job.label}`, () =>
        complete(job.key).catch((error: unknown) => {
          isGone = MillraceError.is(error) && error.code === 'NOT_FOUND';
          throw error;
        }),
      );
      this.ledger.completed(job, outcome);
      complete = (jobKey) => client.completeJob({ jobKey });
      return outcome === 'acknowledged' || isGone;
    });
  }

  /** The pause doubles up to `pauseMsMax`. */
  async #repeat(isDone: () => Promise<boolean>, pauseMsMax = BACKOFF_MS_MAX): Promise<void> {
    for (let pauseMs = REPEAT_MS; !this.#noMoreJobs.signal.aborted && !(await isDone()); pauseMs = Math.min(2 * pauseMs, pauseMsMax))
      await pause(pauseMs);
  }

  #call(what: string, call: () => Promise<unknown>): Promise<Outcome> {
    return outcomeOf(async () => {
      await call().catch((error: unknown) => {
        if (!this.#noMoreJobs.signal.aborted) this.failures.push(`${what} has failed: ${String(error)}`);
        throw error;
      });
    });
  }
}

/** The upper 13 bits of a key name its partition, and each cluster has 64 of those numbers. */
function clusterOf(key: string): number {
  return Number((BigInt(key) >> 51n) - 1n) >> 6;
}
