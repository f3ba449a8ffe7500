/**
 * Chooses the best way to fetch jobs that the broker offers. In order: Millrace's bidirectional job stream; a job session, which carries
 * the same protocol over separate calls; Zeebe's push stream together with polls; polls alone. After an outage the better ways are tried
 * again.
 */
import { channelOf, runJobStream } from './job-stream.ts';
import { runPoll } from './poll.ts';
import { runPush } from './push.ts';
import { closeOn, type RunSource, type SourceContext, type SourceEnd, type SourceMode } from './source.ts';

/** The minimum time between two probes for the job stream at a broker that did not offer it, in milliseconds. */
const AGAIN_MS_MIN = 30_000;

const runPushOrPoll: RunSource = async (context) => ((await runPush(context)) === 'stopped' ? 'stopped' : runPoll(context));

/** Tries the sources in turn until one is offered. */
export const runAuto: RunSource = (context) => runWithFallback(context, 'job-stream', sessionOr('poll', runPushOrPoll));

/** A job session, or where there is none, a source that uses Zeebe's calls. */
export function sessionOr(mode: 'poll' | 'push', runFallback: RunSource): RunSource {
  return (context) => (context.cluster.gateway.openJobSession ? runWithFallback(context, mode, runFallback) : runFallback(context));
}

/**
 * Runs the job stream (or, in another `mode`, a job session), and the fallback while that is not offered. A broker that comes back from an
 * outage is probed again, because it may have been upgraded.
 */
async function runWithFallback(context: SourceContext, mode: SourceMode, runFallback: RunSource): Promise<SourceEnd> {
  const { stop } = context;
  // Sessions may have failed only because the broker behind a load balancer was down. So they are always retried at the first recovery.
  const returns = watchReturns(context, mode === 'job-stream' ? context.timing.now() : Number.NEGATIVE_INFINITY);
  try {
    while ((await runJobStream(context, mode)) === 'unsupported') {
      const rest = new AbortController();
      const forget = closeOn(stop, () => rest.abort());
      const fallback = runFallback({ ...context, stop: rest.signal });
      const stream = streamReturns(context, mode, returns, rest);
      try {
        await Promise.race([fallback, stream]);
      } finally {
        rest.abort();
        forget();
        returns.interrupt();
      }
      const [end] = await Promise.all([fallback, stream]);
      if (end === 'unsupported') return end;
      if (stop.aborted) break;
    }
    return 'stopped';
  } finally {
    returns.forget();
  }
}

/** Tries the job stream after each recovery of the cluster, and stops the fallback once it opens. Resolves when either has ended. */
async function streamReturns(context: SourceContext, mode: SourceMode, returns: Returns, fallback: AbortController): Promise<void> {
  let wasOpen = false;
  while (!fallback.signal.aborted) {
    await returns.next();
    if (fallback.signal.aborted) return;
    channelOf(context, mode).retryUnsupported();
    await runJobStream(
      {
        ...context,
        onMode(_mode, state) {
          // Until the stream is open, the status keeps showing the fallback's mode.
          if (state === 'open' && !wasOpen) {
            wasOpen = true;
            fallback.abort();
          }
          if (wasOpen) context.onMode(mode, state);
        },
      },
      mode,
    );
  }
}

/** Watches for a cluster's recoveries: changes of its health from down to up. */
interface Returns {
  /** Resolves at the next recovery that is not too soon after the previous one, or when the source stops. */
  next(): Promise<void>;
  /** Resolves a waiting `next`. */
  interrupt(): void;
  /** Stops watching. */
  forget(): void;
}

function watchReturns({ cluster, stop, timing }: SourceContext, triedAtMs: number): Returns {
  let lastMs = triedAtMs;
  let wasDown = false;
  let wake: (() => void) | undefined;
  const tell = () => {
    wake?.();
    wake = undefined;
  };
  stop.addEventListener('abort', tell, { once: true });
  const forget = cluster.health.onChange(() => {
    const isBack = wasDown && cluster.health.state === 'up';
    wasDown = cluster.health.state === 'down';
    if (!isBack || timing.now() - lastMs < AGAIN_MS_MIN) return;
    lastMs = timing.now();
    tell();
  });
  return {
    forget,
    interrupt: tell,
    next: () =>
      new Promise((resolve) => {
        wake = resolve;
        if (stop.aborted) tell();
      }),
  };
}
