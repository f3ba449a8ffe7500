/** Waits in real time for a condition. */
import { setTimeout as sleep } from 'node:timers/promises';

/** The default limit, in milliseconds. */
const WAIT_MS_MAX = 10_000;
/** Time between two checks, in milliseconds. One that returns a promise mostly asks a server, and costs more. */
const POLL_MS = { direct: 5, promised: 50 };

type Pending = false | undefined;

/**
 * Resolves with the first result of `check` that is neither false nor undefined, and rejects if it throws. After `limitMs` it
 * rejects and names `what` was expected, by default with the code of the check.
 */
export async function until<T>(
  check: () => T | Pending | Promise<T | Pending>,
  limitMs = WAIT_MS_MAX,
  what: string | (() => string) = String(check),
): Promise<T> {
  for (const endMs = performance.now() + limitMs; ;) {
    const result = check();
    const found = await result;
    if (found !== false && found !== undefined) return found;
    if (performance.now() > endMs) throw new Error(`After ${limitMs} ms, expected ${typeof what === 'string' ? what : what()}`);
    await sleep(result instanceof Promise ? POLL_MS.promised : POLL_MS.direct);
  }
}
