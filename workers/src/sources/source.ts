/**
 * The interface of a source: a poll loop or stream that fetches the jobs of one type from one cluster. A source requests only as many jobs
 * as it has credits (free job slots), and ends soon after `stop` aborts.
 */
import type { PoolMembership } from '@millrace/client';
import type { Cluster } from '../connection/cluster.ts';
import type { RawJob, Subscription } from '../connection/gateway.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';
import type { Logger } from '../telemetry/log.ts';
import type { Timing } from '../time/timing.ts';
import type { StreamPools } from './stream-pools.ts';

/** How jobs come. */
export type SourceMode = 'poll' | 'push' | 'job-stream';

/** How a job type joins a job stream's pool: credits at the broker that several job types share. */
export interface Pooling {
  readonly membership: PoolMembership;
  readonly pools: StreamPools;
  /** Like `openCredits` of the source, for jobs that the credits of this pool pay for. */
  openCredits(reclaim: (jobs: number) => number, pool: SourceCredits): SourceCredits;
}

/** What a source works with. */
export interface SourceContext {
  readonly cluster: Cluster;
  readonly subscription: Subscription;
  /** Undefined when the job type keeps credits of its own on a job stream. */
  readonly pooling?: Pooling | undefined;
  readonly timing: Timing;
  readonly log: Logger;
  /** Aborts when no more jobs are wanted. */
  readonly stop: AbortSignal;
  /** Longest a poll may wait at the broker, in milliseconds. */
  readonly longPollMs: number;
  /** How often a push source polls for jobs that the stream does not carry, in milliseconds. */
  readonly backlogPollMs: number;
  /**
   * Opens the credits of this source; the source closes them. Streams pass `reclaim`, and request
   * credits only while they are open. Without `reclaim` the credits are for polls, which the
   * cluster's health holds back: after each request the source must tell the health how the poll
   * ended.
   */
  openCredits(reclaim?: (jobs: number) => number): SourceCredits;
  /** A job has arrived, and its credit is held. Never throws. */
  onJob(job: RawJob, credits: SourceCredits): void;
  /** A job has arrived that was not requested. Never throws. */
  onSurplus(job: RawJob): void;
  /** A poll has ended. */
  onPoll(jobs: number, failed: boolean): void;
  /** The source has changed how it works. */
  onMode(mode: SourceMode, state: string): void;
}

/** Why a source has ended: it was stopped, or the broker does not offer it. */
export type SourceEnd = 'stopped' | 'unsupported';

/**
 * Runs a source until `stop` aborts, or until the broker says that it does not offer this source.
 */
export type RunSource = (context: SourceContext) => Promise<SourceEnd>;

/** Calls `close` when the signal aborts, at once if it has. Returns how to cancel that. */
export function closeOn(stop: AbortSignal, close: () => void): () => void {
  if (stop.aborted) close();
  stop.addEventListener('abort', close);
  return () => stop.removeEventListener('abort', close);
}
