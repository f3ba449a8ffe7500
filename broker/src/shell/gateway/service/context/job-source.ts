/**
 * The interfaces through which polls, push streams and job streams get their jobs. In a broker each partition is a source, and in a proxy
 * the whole fleet is one. A scheduler opens a *demand* at a source and gives it *credits*, each of which allows one job. Credits that wait
 * at a source for future jobs are a standing *offer*.
 */
import type { ActivatedJob as JobMessage } from '@millrace/proto/gateway';
import type { JobDemand, JobRun, JobSubscription } from '../../../partition/replica/partition.ts';
import type { Caller } from '../authorization/caller.ts';
import type { Refusal } from '../requests/refusal.ts';

/** An activated job. Only its source knows what is in it. */
export type LeasedJob = object;

/** A job as the contract has it, with what only REST shows. */
export interface JobDetails extends JobMessage {
  readonly priority: number;
}

/** The jobs that a worker asks for. Its tenants are checked against the rules of this gateway. */
export interface JobSelection extends Omit<JobSubscription, 'deliver'> {
  /** Undefined: the gateway does not ask who calls. */
  readonly caller?: Caller | undefined;
}

/** A selection, and where its jobs go. */
export interface SourceSubscription<Job = LeasedJob> extends JobSelection {
  /** Receives jobs, never more than requested. False gives all of them back. `truncated`: more follow at once. */
  deliver(jobs: readonly Job[], truncated: boolean): boolean;
  /** The source refuses the selection, and delivers nothing more. A partition never does. */
  refused?: ((refusal: Refusal) => void) | undefined;
  /** It wants only the jobs that wait now, as a poll with a negative time-out does. */
  readonly isImmediate?: boolean;
}

/** Tells a scheduler how a target responds that may be far away or down. */
export interface Reach {
  /** False: it gets no further credits. */
  readonly isUsable: boolean;
  /** How long credits stay reserved for it without an answer, ms. */
  readonly timeoutMs: number;
  /** Whether its offer stays until an answer has come, even if no credit is left. */
  readonly isAwaited: boolean;
  /** Whether its offer has brought jobs, or still may. */
  readonly mayHaveJobs: boolean;
}

/** Where a scheduler spends credits: a partition, a cluster, or a whole fleet. */
export interface JobTarget<Job = LeasedJob> {
  readonly reach?: Reach;
  openDemand(subscription: SourceSubscription<Job>): JobDemand;
  /** The jobs have certainly not reached their worker. Their retries stay as they are. Resolves when it is done or has failed. */
  giveBack(jobs: readonly Job[]): Promise<void>;
}

/** Each job that `deliver` accepts must end in {@link passedOn} or {@link giveBack}. */
export interface JobSource<Job = LeasedJob> extends JobTarget<Job> {
  /** The waiting jobs of a type in the order of activation, in groups of equal priority and age. Undefined if the source cannot tell. */
  nextJobs?(tenantId: string, type: string): Promise<readonly JobRun[] | undefined>;
  keyOf(job: Job): bigint;
  /** Returns the job as an encoded `gateway_protocol.ActivatedJob`. */
  bytesOf(job: Job): Buffer;
  detailsOf(job: Job): JobDetails;
  /** The jobs may have reached their worker, so they keep their leases. */
  passedOn(jobs: readonly Job[]): void;
}

/** The order of the waiting jobs of one selection over all sources, as far as it is known. */
export interface JobOrder {
  /** The source of the next job. Undefined if none is known, or if some source does not report its order and so would never get a turn. */
  readonly next: JobTarget | undefined;
  /** Reserves the next job of this source for a worker that is about to ask for it. */
  claim(source: JobTarget): void;
  /** The source had fewer jobs than were claimed, or did not answer in time. */
  missed(source: JobTarget, why: 'empty' | 'silent'): void;
  /** Asks the sources what waits there, unless that was done a moment ago. Call it when there may be more jobs than credits. */
  look(): void;
  /** Resolves when the source has served the credits of a demand, or counts as {@link missed}. */
  awaitClaim(source: JobSource, demand: JobDemand): Promise<void>;
}

/** The sources of a gateway. More can be added at any time. */
export interface JobSources<Source = JobSource> {
  readonly all: readonly Source[];
  /** True if the partitions behind the sources do not know how full a worker is, and so divide a burst by the standing offers alone. */
  readonly needsWideOffers?: boolean;
  /** Says which source has the next job of a selection. Undefined: all sources are treated alike. */
  orderOf?(selection: JobSelection): JobOrder | undefined;
  /** Returns a function that removes the listener. */
  onAdded(listener: (source: Source) => void): () => void;
}

/** Most credits of one subscription. */
export const CREDITS_MAX = 10_000;
