/**
 * A worker grants credits on its job stream, one for each job that it can take. Subscriptions to job types can share one pool of credits.
 * This file validates a subscription's settings for the pool: `share` and `priority` against the other subscriptions, `weight` (the credits
 * that one job takes), and `limited` (whether it also needs credits of its own).
 */
import type { PoolMembership } from '@millrace/proto/v1/job_stream';
import { status } from '../../../core/protocol/status.ts';
import { CREDITS_MAX } from '../../gateway/service/context/job-source.ts';
import type { WorkerDemand } from '../../gateway/service/context/local-workers.ts';
import type { Membership } from '../../gateway/service/jobs/credit-pool/member.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';

/** Shares are held within these bounds, so that sums of their reciprocals stay exact enough. */
const SHARE_MIN = 0.001;
const SHARE_MAX = 1_000_000;

export function readMembership({ share, priority, weight, limited }: PoolMembership): Membership | Refusal {
  if (!(share >= 0 && Number.isFinite(share)))
    return refuse(status.INVALID_ARGUMENT, `pool.share is ${share}: give a finite number above 0, or leave it out`);
  if (Number.isNaN(priority)) return refuse(status.INVALID_ARGUMENT, 'pool.priority is NaN: give a number, or leave it out');
  if (weight > CREDITS_MAX)
    return refuse(status.INVALID_ARGUMENT, `pool.weight is ${weight}, but a pool has ${CREDITS_MAX} credits at most: lower the weight`);
  return { share: Math.min(Math.max(share || 1, SHARE_MIN), SHARE_MAX), priority, weight: weight || 1, limited };
}

/** How many jobs a subscription can take. `own` returns its own credits; `joined` is undefined outside of a pool. */
export function slotsOf(
  own: () => number,
  joined: { readonly membership: Membership; readonly pool: { readonly open: number } } | undefined,
): WorkerDemand {
  if (joined === undefined) return { freeSlots: own };
  const { membership, pool } = joined;
  return {
    pool,
    freeSlots: () => Math.min(Math.floor(pool.open / membership.weight), membership.limited ? own() : Number.POSITIVE_INFINITY),
  };
}
