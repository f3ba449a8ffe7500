/**
 * Divides the concurrency and rate limit of a job type among the clusters of a fleet. Clusters lend each other nothing, so each enforces
 * its share also when it is cut off.
 */
import type { FleetList } from '../../../protocol/fleet-list.ts';
import { type Rejection, rejection } from '../../../protocol/record.ts';
import type { Processing } from '../../processing/processing.ts';
import { clusterIdOf } from '../../routing/membership.ts';
import type { Limit } from '../../state/job-limits.ts';

/** A limit as users set it. */
export type LimitTerms = Pick<Limit, 'type' | 'concurrency' | 'rateCount' | 'ratePeriodMs' | 'by' | 'isDivided'>;

export function termsOf({ type, concurrency, rateCount, ratePeriodMs, by, isDivided, whole }: Limit): LimitTerms {
  return { type, concurrency, rateCount, ratePeriodMs, by, isDivided, ...(isDivided && whole) };
}

/** Joining, draining and lost clusters count too, because they may run jobs. */
function sharersOf(list: FleetList | undefined): readonly number[] {
  return list?.clusters.flatMap(({ id, isForeign }) => (isForeign ? [] : id)) ?? [];
}

/** The part of a limit that this cluster enforces. The remainder of the division goes to the clusters with the lowest ids. */
export function shareOf(p: Processing, { concurrency, ratePeriodMs, isDivided }: LimitTerms): Limit['whole'] {
  const sharers = isDivided ? sharersOf(p.state.fleet.list) : [];
  const rank = sharers.indexOf(clusterIdOf(p.config));
  if (rank < 0) return { concurrency, ratePeriodMs };
  // At least 1, because 0 would mean no limit. A limit and a list of clusters that were checked separately could give 0.
  const slots = concurrency === 0 ? 0 : Math.max(1, Math.ceil((concurrency - rank) / sharers.length));
  return { concurrency: slots, ratePeriodMs: ratePeriodMs * sharers.length };
}

/** Whether the fleet has changed since a limit was divided. */
export function hasOldShare(p: Processing, limit: Limit): boolean {
  const { concurrency, ratePeriodMs } = shareOf(p, termsOf(limit));
  return concurrency !== limit.concurrency || ratePeriodMs !== limit.ratePeriodMs;
}

/** Refuses limits that would leave a cluster of `list` without a slot, so that its jobs would never run. */
export function refuseTooSmall(limits: readonly LimitTerms[], list: FleetList | undefined): Rejection | undefined {
  const count = sharersOf(list).length;
  const small = limits.find(({ isDivided, concurrency }) => isDivided && concurrency > 0 && concurrency < count);
  return (
    small &&
    rejection(
      'INVALID_STATE',
      `Expected a concurrency for '${small.type}' that ${count} clusters can share, but it is ${small.concurrency}: raise it to ${count}, or give it to each cluster with perCluster or --per-cluster`,
    )
  );
}
