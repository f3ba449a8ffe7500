/**
 * The best source that the broker offers: our job stream, else a job session, else Zeebe's stream beside polls, else
 * polls alone. It is chosen again when the broker comes back.
 */
import { channelOf, runJobStream } from './job-stream.ts';
import { runPoll } from './poll.ts';
import { runPush } from './push.ts';
import { closeOn, type RunSource, type SourceContext, type SourceEnd, type SourceMode } from './source.ts';

/**
 * Least time between two tries for the job stream at a broker that did not offer it, in
 * milliseconds: each costs it one call.
 */
const AGAIN_MS_MIN = 30_000;

const runPushOrPoll: RunSource = async (context) => ((await runPush(context)) === 'stopped' ? 'stopped' : runPoll(context));

/** Tries the sources in turn until one is offered. */
export const runAuto: RunSource = (context) => runWithFallback(context, 'job-stream', sessionOr('poll', runPushOrPoll));

/** A job session, or where there is none, a source that uses Zeebe's calls. */
export function sessionOr(mode: 'poll' | 'push', runFallback: RunSource): RunSource {
  return (context) => (context.cluster.gateway.openJobSession ? runWithFallback(context, mode, runFallback) : runFallback(context));
}

/**
 * Runs the fallback while the job stream is not offered in this mode; a broker that went away and came back is asked
 * for its job stream anew, for it may be a newer one.
 */
async function runWithFallback(context: SourceContext, mode: SourceMode, runFallback: RunSource): Promise<SourceEnd> {
  const { stop } = context;
  // Sessions may be given up only because the broker behind a load balancer is down, so its first return always counts.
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

/**
 * Resolves when the job stream has been open and has ended, or when the fallback has. An open stream ends the fallback.
 */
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
          // Until it is open the fallback's mode is the truth.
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

/** The returns of a cluster. */
interface Returns {
  /** Resolves at the next return that is not too soon after the one before, and at the stop. */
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
