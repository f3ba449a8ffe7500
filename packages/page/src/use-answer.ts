/** Keeps the answer to a query up to date while a view shows it. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { NoConnection } from './api.ts';
import { bulkChangesUnderWay, changes } from './connection.ts';

/** Shortest time from one answer to the next query, ms. A slow query is sent less often. */
const PAUSE_MIN_MS = 500;
/** The pause after a query is at least so many times its duration, so that a view uses at most a third of the broker's query time. */
const PAUSE_FACTOR = 2;
/**
 * While this page runs a bulk action on jobs, which competes with its queries, the pause grows to this factor, up to the limit below in
 * milliseconds.
 */
const BULK_PAUSE_FACTOR = 50;
const BULK_PAUSE_MS_MAX = 60_000;

export interface Answer<T> {
  /** Undefined until the first answer. An old answer stays until the next one is there. */
  readonly value: T | undefined;
  /** Why there is none. */
  readonly problem: string | undefined;
  /** The latest value, also after a query has failed. For views with a form, which must not lose what was typed. */
  readonly known?: T | undefined;
}

async function pauseAfter(tookMs: number, minMs: number): Promise<void> {
  const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
  const untilMs = performance.now() + Math.min(tookMs * BULK_PAUSE_FACTOR, BULK_PAUSE_MS_MAX);
  await sleep(Math.max(minMs, tookMs * PAUSE_FACTOR));
  while (bulkChangesUnderWay.peek() > 0 && performance.now() < untilMs) await sleep(PAUSE_MIN_MS);
}

/** Asks when `key` changes, and again when answers can have changed. */
export function useAnswer<T>(key: string, ask: () => Promise<T>, pauseMinMs = PAUSE_MIN_MS): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({ value: undefined, problem: undefined });
  // A layout effect, so that the query is sent before the first paint. That can take 80 ms, in which the broker can already answer.
  useLayoutEffect(() => {
    let isOver = false;
    let isAsking = false;
    let askedChange = -1;
    const run = async (): Promise<void> => {
      if (isAsking) return;
      isAsking = true;
      while (!isOver && askedChange !== changes.peek()) {
        askedChange = changes.peek();
        const startedAtMs = performance.now();
        try {
          const value = await ask();
          if (!isOver) setAnswer({ value, problem: undefined, known: value });
        } catch (error) {
          // The line at the top says that the connection is lost, and the old answer stays.
          if (!isOver && !(error instanceof NoConnection))
            setAnswer(({ known }) => ({ value: undefined, problem: String((error as Error).message), known }));
        }
        await pauseAfter(performance.now() - startedAtMs, pauseMinMs);
      }
      isAsking = false;
    };
    const stop = changes.subscribe(() => void run());
    return () => {
      isOver = true;
      stop();
    };
  }, [key]);
  return answer;
}
