/**
 * Clients and workers of a cluster while it has faults. Half of the instances wait for a message, whose
 * partition is often another one than theirs.
 */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { type Client, type Job, MillraceError } from '@millrace/client';
import { type JobSource, jobSources, type LoadVariables } from './job-sources.ts';
import { type LabelledJob, Ledger } from './ledger.ts';
import { outcomeOf } from './outcome.ts';

const CLIENTS_DEFAULT = 8;
/** Time between two deployments, in milliseconds. */
const DEPLOY_MS = 1_000;
/** A client gives a call up after this time. A broker that stands still does not answer. */
const DEADLINE = '3s';
/** After this time a job whose delivery was lost goes to another worker, in milliseconds. */
const LEASE_MS = 4_000;
/** Longest time for the last jobs after the last fault, in milliseconds. The machine may be busy. */
const REST_MS_MAX = 60_000;
const PAUSE_MS = 20;
/** Messages that are published at the same time at the end. */
const PUBLISHED_MAX = 64;

/** What a load consists of. */
export interface LoadOptions {
  /** Instances that are created. Without it, clients go on until {@link Load.end}. */
  readonly instances?: number;
  /**
   * Clients that create instances at the same time. Half as many workers complete their jobs, from all sources.
   * Default: 8.
   */
  readonly clients?: number;
  /** How many of the instances wait for a message, 0 to 1. Default: half of them. */
  readonly messageShare?: number;
  /**
   * How many of the jobs are forgotten, completed after the lease, or completed twice, 0 to 1. Default:
   * none.
   */
  readonly carelessShare?: number;
  /** How many instances get their message only at the end. Default: none. */
  readonly waiting?: number;
  /** Instances and messages have request ids, and their clients know all gateways. Then each failed call counts as lost. */
  readonly hasRequestIds?: true;
  /** Its instances move, and get other keys. */
  readonly removedPartition?: number;
}

/** What came of a load. */
export interface Result {
  readonly acknowledged: number;
  /** Sentences; none is right. */
  readonly lost: readonly string[];
  readonly doubled: readonly string[];
  /** Longest time without an acknowledged create, in milliseconds. */
  readonly longestPauseMs: number;
}

/** Clients that use a cluster until they are told to end. */
export interface Workload {
  /** Whether there is nothing left to do. */
  readonly isOver: boolean;
  /**
   * Whether a command that was sent after this time of the monotonic clock was answered.
   *
   * @param partition counts only creates of this partition. Default: all commands
   */
  worksSince(timeMs: number, partition?: number): boolean;
  /** Names of the job sources that have brought no job since this time of the monotonic clock. */
  idleSources(timeMs: number): readonly string[];
  /** Ends the clients when their work is done, and says what came of it. */
  end(): Promise<Result>;
  /** Ends all clients without a look at what they have done. */
  abort(): void;
}

export class Load implements Workload {
  /** Gives each call up after {@link DEADLINE}. */
  readonly #client: Client;
  /** Opens streams, which have no deadline. */
  readonly #streaming: Client;
  /** Each client that creates instances has one of them. */
  readonly #creating: readonly Client[];
  readonly #options: LoadOptions;
  readonly #ledger = new Ledger((key) => partitionOf(key) === this.#options.removedPartition);
  /** Tells the instances of this load from those of earlier ones. */
  readonly #run = randomUUID();
  readonly #noMoreInstances = new AbortController();
  readonly #noMoreJobs = new AbortController();
  /** The process that was deployed last. Every partition must have it. */
  #newestProcess = 'service-task';
  /** Instances that get their messages at the end. */
  readonly #waiting: number[] = [];
  #creators: readonly Promise<void>[] = [];
  #workers: readonly Promise<void>[] = [];
  /** Jobs that are completed after their lease. */
  readonly #late: Promise<void>[] = [];
  #lastAnswerMs = performance.now();
  #longestPauseMs = 0;
  /** For each partition, when the newest create that it acknowledged was sent. Monotonic, in milliseconds. */
  readonly #newestSentMs = new Map<number, number>();
  /** For each job source, when it has brought the newest job. Monotonic, in milliseconds. */
  readonly #newestJobMs = new Map<string, number>();

  private constructor(client: Client, creating: readonly Client[], options: LoadOptions) {
    this.#client = client.with({ deadline: DEADLINE });
    this.#streaming = client;
    this.#creating = creating;
    this.#options = options;
  }

  /**
   * Deploys the processes, and starts clients and workers.
   *
   * @param creating clients that create the instances. With one for each gateway, those of other gateways go on
   * while one stands still
   */
  static async start(client: Client, creating: readonly Client[], options: LoadOptions = {}): Promise<Load> {
    for (const model of ['../models/service-task.bpmn', 'message-then-task.bpmn'])
      await client.deploy(new URL(model, import.meta.url), { deadline: '20s' });
    const within = options.hasRequestIds ? [client] : creating.map((one) => one.with({ deadline: DEADLINE }));
    const load = new Load(client, within, options);
    const { clients = CLIENTS_DEFAULT } = options;
    load.#creators = [load.#deploy(), ...Array.from({ length: clients }, (_, number) => load.#create(number))];
    const sources = [...jobSources];
    load.#workers = Array.from({ length: Math.max(sources.length, clients / 2) }, (_, number) =>
      load.#work(...(sources[number % sources.length] as [string, JobSource])),
    );
    return load;
  }

  get isOver(): boolean {
    const { instances } = this.#options;
    return instances !== undefined && this.#ledger.asked >= instances;
  }

  worksSince(timeMs: number, partition?: number): boolean {
    const newestMs = partition === undefined ? [...this.#newestSentMs.values()] : [this.#newestSentMs.get(partition) ?? 0];
    return newestMs.some((sentMs) => sentMs > timeMs);
  }

  idleSources(timeMs: number): readonly string[] {
    return [...jobSources.keys()].filter((name) => (this.#newestJobMs.get(name) ?? 0) < timeMs);
  }

  abort(): void {
    this.#noMoreInstances.abort();
    this.#noMoreJobs.abort();
  }

  /** Creates no further instances, completes all jobs, and says what is wrong. */
  async end(): Promise<Result> {
    this.#noMoreInstances.abort();
    await Promise.all(this.#creators);
    while (this.#waiting.length > 0) await Promise.all(this.#waiting.splice(0, PUBLISHED_MAX).map((label) => this.#publish(label)));
    const ledger = this.#ledger;
    for (let waitedMs = 0; waitedMs < REST_MS_MAX && ledger.open.length > 0; waitedMs += PAUSE_MS) await pause(PAUSE_MS);
    // A job that was completed and is open again comes back after its lease.
    await pause(LEASE_MS);
    this.#noMoreJobs.abort();
    await Promise.all([...this.#workers, ...this.#late]);
    const lost = [...ledger.lost, ...ledger.open.map((label) => `the job of instance ${label} did not come`)];
    return { acknowledged: ledger.acknowledged, lost, doubled: ledger.doubled, longestPauseMs: Math.round(this.#longestPauseMs) };
  }

  async #create(number: number): Promise<void> {
    const client = this.#creating[number % this.#creating.length] ?? this.#client;
    const { instances = Number.POSITIVE_INFINITY, messageShare = 0.5, waiting = 0 } = this.#options;
    while (!this.#noMoreInstances.signal.aborted && this.#ledger.asked < instances) {
      const needsMessage = Math.random() < messageShare;
      const label = this.#ledger.creating(needsMessage);
      const isEarly = Math.random() < 0.5;
      if (needsMessage && isEarly) await this.#publish(label);
      const sentMs = performance.now();
      const processId = needsMessage ? 'message-then-task' : this.#newestProcess;
      const outcome = await outcomeOf(async () => {
        const variables = { label, run: this.#run, orderId: this.#orderId(label) };
        const { processInstanceKey } = await client
          .createInstance({ processId, variables, ...this.#requestId(label) })
          .catch((error: unknown) => {
            this.#failed(`the create of instance ${label}`, error);
            if (MillraceError.is(error) && error.code === 'NOT_FOUND')
              this.#ledger.lost.push(`process ${processId} was deployed: ${error.message}`);
            throw error;
          });
        this.#ledger.created(label, 'acknowledged', processInstanceKey);
        this.#answered(sentMs, partitionOf(processInstanceKey));
      });
      if (outcome === 'refused') this.#ledger.created(label, outcome);
      if (needsMessage && !isEarly && this.#waiting.length < waiting) this.#waiting.push(label);
      else if (needsMessage && !isEarly) await this.#publish(label);
      if (outcome !== 'acknowledged') await pause(PAUSE_MS);
    }
  }

  /** Deploys one new process after the other. */
  async #deploy(): Promise<void> {
    const model = readFileSync(new URL('../models/service-task.bpmn', import.meta.url), 'utf8');
    for (let number = 1; !this.#noMoreInstances.signal.aborted; number++) {
      const processId = `service-task-${number}-${this.#run}`;
      const content = model.replace('process id="service-task"', `process id="${processId}"`);
      const outcome = await outcomeOf(async () => void (await this.#client.deploy({ name: `${processId}.bpmn`, content })));
      if (outcome === 'acknowledged') this.#newestProcess = processId;
      await pause(DEPLOY_MS);
    }
  }

  #answered(sentMs: number, partition: number): void {
    const nowMs = performance.now();
    this.#longestPauseMs = Math.max(this.#longestPauseMs, nowMs - this.#lastAnswerMs);
    this.#lastAnswerMs = nowMs;
    this.#newestSentMs.set(partition, Math.max(this.#newestSentMs.get(partition) ?? 0, sentMs));
  }

  /** Publishes until it is certain that the message is there. A second one with the same id is refused. */
  async #publish(label: number): Promise<void> {
    const orderId = this.#orderId(label);
    const message = { name: 'paid', correlationKey: orderId, messageId: orderId, timeToLive: '30d' as const, variables: { paid: label } };
    for (;;) {
      try {
        const client = this.#options.hasRequestIds ? this.#streaming : this.#client;
        return void (await client.publishMessage({ ...message, ...this.#requestId(label) }));
      } catch (error) {
        if (!MillraceError.is(error)) throw error;
        this.#failed(`the message of instance ${label}`, error);
        if (error.code === 'ALREADY_EXISTS' || this.#noMoreJobs.signal.aborted) return;
        await pause(PAUSE_MS);
      }
    }
  }

  #requestId(label: number): { readonly requestId?: string } {
    return this.#options.hasRequestIds ? { requestId: this.#orderId(label) } : {};
  }

  #failed(call: string, error: unknown): void {
    if (this.#options.hasRequestIds) this.#ledger.lost.push(`${call} has failed: ${String(error)}`);
  }

  #orderId(label: number): string {
    return `${this.#run}-${label}`;
  }

  /** Asks a source for jobs again and again. */
  async #work(name: string, source: JobSource): Promise<void> {
    const { signal } = this.#noMoreJobs;
    while (!signal.aborted) {
      await outcomeOf(() =>
        source({
          client: this.#client,
          streaming: this.#streaming,
          type: 'work',
          leaseMs: LEASE_MS,
          signal,
          handle: (job, askedAtMs, complete) => {
            this.#newestJobMs.set(name, performance.now());
            return this.#handle(job, askedAtMs, async () => void (await complete(job.key)));
          },
        }),
      );
      await pause(PAUSE_MS);
    }
  }

  async #handle(
    { key, processInstanceKey, variables }: Job<LoadVariables>,
    askedAtMs: number,
    complete: () => Promise<void>,
  ): Promise<void> {
    if (variables.run !== this.#run) return;
    const job = { key, instanceKey: processInstanceKey, label: variables.label, paid: variables.paid };
    this.#ledger.received(job, askedAtMs);
    const isCareless = Math.random() < (this.#options.carelessShare ?? 0);
    await (isCareless ? this.#completeCarelessly(job, complete) : this.#complete(job, complete));
  }

  async #complete(job: LabelledJob, complete: () => Promise<void>): Promise<void> {
    this.#ledger.completed(job, await outcomeOf(complete));
  }

  /** Of all outcomes for a job, at most one may be acknowledged. */
  async #completeCarelessly(job: LabelledJob, complete: () => Promise<void>): Promise<void> {
    const fault = Math.random();
    if (fault < 1 / 3) return;
    if (fault < 2 / 3) await Promise.all([this.#complete(job, complete), this.#complete(job, complete)]);
    else this.#late.push(pause(LEASE_MS + PAUSE_MS).then(() => this.#complete(job, complete)));
  }
}

/** The upper 13 bits of a key name its partition. */
export function partitionOf(key: string): number {
  return Number(BigInt(key) >> 51n);
}
