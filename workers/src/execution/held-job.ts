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

/** A job that has arrived, with the credit that it holds. */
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
  /** Sent with a failure, if the run lacks options. */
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
  /** It begins with the arrival. It is renewed while the job waits for its handler, too. */
  readonly lease: Lease;
  failureHook: FailureHook | undefined;
  /** When it arrived, in milliseconds since 1970. */
  readonly sinceMs: number;
  /**
   * `waiting`: for a slot, for its rate, or for handlers that compute. `working`: its handler runs. `reporting`: the handler has
   * ended, and the broker is being told.
   */
  phase: 'waiting' | 'working' | 'reporting' = 'waiting';
  /** Those of the latest delivery, which has the newest journal. */
  headersJson: string;
  /** The leak detector has reported it. */
  leaked = false;
  /**
   * The job arrived again before its stopped handler had ended, or before the broker confirmed its outcome. It is begun
   * if that outcome was not its last one.
   */
  redelivery: Delivery | undefined;
  /** Its interceptors and its handler, until they have ended or are abandoned. */
  run: JobRun | undefined;
  /** That of the run, from then on. */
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
