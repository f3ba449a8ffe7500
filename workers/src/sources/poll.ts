/**
 * Fetches the jobs of one type by long polls, one at a time. Every broker supports them. Each poll first reserves credits, the worker's job
 * slots, which it shares with the polls and streams ("sources") of other types and clusters.
 */
import { createBackoff } from '../time/backoff.ts';
import { pollOnce } from './poll-once.ts';
import { closeOn, type RunSource } from './source.ts';

/** Jobs in one poll at most. */
const POLL_JOBS_MAX = 1_000;
/** How long a poll may wait at the broker when there are fewer credits than sources, in milliseconds. */
const SCARCE_POLL_MS = 1_000;
/** An empty response that comes sooner did not wait for jobs, in milliseconds. */
const WAIT_MS_MIN = 500;

/** Polls for every free credit until it is stopped. */
export const runPoll: RunSource = async (context) => {
  const { stop, timing } = context;
  const credits = context.openCredits();
  const forget = closeOn(stop, () => credits.close());
  const backoff = createBackoff(timing);
  context.onMode('poll', 'open');
  try {
    while (!stop.aborted) {
      const requested = await credits.request(POLL_JOBS_MAX);
      if (requested === 0) break;
      // Several credits must not wait at the broker while other sources need them. Nor must the
      // probe of a cluster that was down, because only its response shows the other sources that
      // the cluster is back.
      const returnsAtOnce = (credits.isShared && (requested > 1 || credits.hasBacklog)) || context.cluster.health.state === 'down';
      // -1 returns at once. A wait of 0 would select the broker's default.
      const waitMs =
        returnsAtOnce || context.longPollMs === 0
          ? -1
          : credits.isScarce
            ? Math.min(SCARCE_POLL_MS, context.longPollMs)
            : context.longPollMs;
      const end = await pollOnce(context, credits, requested, waitMs);
      const hasWaited = context.longPollMs > 0 && end.tookMs >= Math.min(WAIT_MS_MIN, waitMs / 2);
      const idle = end.jobs === 0 && !returnsAtOnce && !hasWaited;
      if (end.failed ? !end.heldBack : idle) await backoff.wait(stop);
      else backoff.reset();
    }
  } finally {
    forget();
    credits.close();
  }
  return 'stopped';
};
