/**
 * What a worker keeps of a job until its outcome is settled.
 *
 * These are classes, because V8 allocates an object literal in the old generation once many of its kind have survived a
 * collection. There a finished job would keep all that it refers to alive until the next full collection.
 */
import type { Cluster } from '../connection/cluster.ts';
import type { RawJob } from '../connection/gateway.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';
import { Slot } from '../flow-control/slots.ts';
import { hasStoredBackoff } from '../job/job.ts';
import type { Journal } from '../steps/journal.ts';
import type { Task } from '../task.ts';
import type { FailureHook } from './failure-hook.ts';
import type { JobRun } from './job-run.ts';
import type { Lease } from './lease.ts';

/** A job that has arrived, with the credit (one unit of the worker's `max`) that it occupies. */
export interface Delivery {
  readonly raw: RawJob;
  readonly credits: SourceCredits;
  readonly task: Task;
  readonly cluster: Cluster;
  /** When it arrived, in milliseconds since 1970. */
  readonly sinceMs: number;
}

/** A job without its variables, which would stay in memory until the broker has confirmed the outcome. */
class JobSummary {
  readonly key: RawJob['key'];
  readonly type: string;
  readonly processInstanceKey: RawJob['processInstanceKey'];
  readonly processId: string;
  readonly elementId: string;
  readonly retries: number;
  readonly hasStoredBackoff: boolean;
  readonly runEdition: RawJob['runEdition'];
  /** The retry options of the task's job definition. Set only if the job was enqueued without some of them; a failure then sends them. */
  readonly definition: Task['definition'];

  constructor(raw: RawJob, task: Task) {
    this.definition = raw.runUnsetOptions ? task.definition : undefined;
    this.runEdition = raw.runEdition;
    this.key = raw.key;
    this.type = raw.type;
    this.processInstanceKey = raw.processInstanceKey;
    this.processId = raw.processId;
    this.elementId = raw.elementId;
    this.retries = raw.retries;
    this.hasStoredBackoff = hasStoredBackoff(raw);
  }
}

/** A job that this worker holds. */
export class HeldJob {
  /** Unique among the jobs of all clusters. */
  readonly id: string;
  readonly raw: JobSummary;
  readonly credits: SourceCredits;
  readonly slot: Slot;
  readonly task: Task;
  readonly cluster: Cluster;
  /** Times that this process has received the job, from 1. */
  readonly attempt: number;
  /** Starts when the job arrives, and is also renewed while the job waits for its handler. */
  readonly lease: Lease;
  failureHook: FailureHook | undefined;
  /** When it arrived, in milliseconds since 1970. */
  readonly sinceMs: number;
  /**
   * `waiting`: for a slot, for a rate limit, or behind CPU-bound handlers. `working`: its handler runs. `reporting`: the handler has ended,
   * and the outcome is being sent to the broker.
   */
  phase: 'waiting' | 'working' | 'reporting' = 'waiting';
  /** The headers of the latest delivery. They carry the newest version of the journal, the record of the job's durable steps. */
  headersJson: string;
  /** The leak detector has already logged this job for outliving its lease. */
  leaked = false;
  /**
   * A second delivery of the job, which arrived before the aborted handler had ended or before the broker had confirmed the outcome. It
   * starts afterwards, unless that outcome has ended the job.
   */
  redelivery: Delivery | undefined;
  /** The execution of the interceptors and the handler. Cleared when they have ended or are abandoned. */
  run: JobRun | undefined;
  /** The journal of {@link run}, saved when that is cleared. */
  journal: Journal | undefined;

  constructor(id: string, { raw, credits, task, cluster, sinceMs }: Delivery, attempt: number, lease: Lease) {
    this.id = id;
    this.raw = new JobSummary(raw, task);
    this.headersJson = raw.headersJson;
    this.credits = credits;
    this.slot = new Slot(credits);
    this.task = task;
    this.cluster = cluster;
    this.attempt = attempt;
    this.lease = lease;
    this.sinceMs = sinceMs;
  }
}
