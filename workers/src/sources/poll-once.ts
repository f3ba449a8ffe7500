/**
 * Makes one poll for jobs. It passes the jobs on, frees the credits (job slots) that got no job, and reports the result to the cluster's
 * health tracker.
 */

import { isUnreached, type RawJob, statusOf } from '../connection/gateway.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';
import { messageOf } from '../job/errors.ts';
import type { Cancel } from '../time/timing.ts';
import { cancelAfterGrace } from './cancel-grace.ts';
import { closeOn, type SourceContext } from './source.ts';

/** How a poll ended. */
export interface PollEnd {
  readonly jobs: number;
  /** The poll failed. */
  readonly failed: boolean;
  /** The poll failed, and the cluster's health tracker already delays the next one, so the caller needs no backoff of its own. */
  readonly heldBack: boolean;
  /** How long it took, in milliseconds. */
  readonly tookMs: number;
}

/**
 * A poll is cancelled so long after the broker should have responded, in milliseconds. Jobs that
 * come late but within this time are handled.
 */
const LATE_MS_MAX = 10_000;

/** Polls once for `requested` jobs, whose credits the caller has reserved. Each credit is used or freed. Never rejects. */
export async function pollOnce(context: SourceContext, credits: SourceCredits, requested: number, waitMs: number): Promise<PollEnd> {
  const { cluster, timing, stop } = context;
  const beganAtMs = timing.now();
  const call = new AbortController();
  let cancel: Cancel = () => {};
  const forget = closeOn(stop, () => {
    cancel = cancelAfterGrace(context, () => call.abort());
  });
  let jobs = 0;
  // The jobs of a message begin at once: their leases run while the gateway looks for more.
  const take = (arrived: readonly RawJob[]) => {
    const taken = Math.min(requested - Math.min(requested, jobs), arrived.length);
    jobs += arrived.length;
    credits.received(taken);
    for (const [index, job] of arrived.entries()) {
      if (index < taken) context.onJob(job, credits);
      else context.onSurplus(job);
    }
  };
  try {
    const deadlineMs = Math.max(0, waitMs) + LATE_MS_MAX;
    await cluster.gateway.poll({ ...context.subscription, jobsMax: requested, waitMs }, { deadlineMs, signal: call.signal }, take);
    cluster.health.succeeded();
    const taken = Math.min(requested, jobs);
    credits.cancelRequested(requested - taken);
    credits.reportPoll(requested, taken);
    context.onPoll(jobs, false);
    return { jobs, failed: false, heldBack: false, tookMs: timing.now() - beganAtMs };
  } catch (error) {
    const status = statusOf(error);
    if (stop.aborted) cluster.health.abandoned();
    const heldBack = stop.aborted || cluster.health.failed(status, messageOf(error), isUnreached(error));
    credits.cancelRequested(requested - Math.min(requested, jobs));
    if (!stop.aborted) context.onPoll(jobs, true);
    // A cluster that is down is logged once, when its health changes.
    if (!heldBack) {
      context.log.warn('poll failed', {
        code: 'worker-poll-failed',
        type: context.subscription.type,
        cluster: cluster.id,
        status,
        error: messageOf(error),
      });
    }
    return { jobs, failed: true, heldBack, tookMs: timing.now() - beganAtMs };
  } finally {
    forget();
    cancel();
  }
}
