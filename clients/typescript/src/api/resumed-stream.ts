/**
 * Reads a server stream of `client.api`. When it breaks, it is reopened with the cursor of the last response, so the caller sees one
 * continuous stream. See docs/reference/following-runs.md.
 */
import { setTimeout } from 'node:timers/promises';
import { exponentialBackoffMs } from '../calls/backoff.ts';
import { iterateStream } from '../calls/iterate-stream.ts';
import type { Transport } from '../calls/transport.ts';
import { MillraceError } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import type { CallShape, Members } from './shapes.ts';

const PAUSES = { firstMs: 50, maxMs: 2_000 };
/** How long to keep retrying before the first response, and (`OUTAGE_MS_MAX`) after a later break, in milliseconds. */
const FIRST_MS_MAX = 20_000;
const OUTAGE_MS_MAX = 600_000;
/** Statuses that may be temporary. The last three are what a load balancer causes when it resets a stream. */
const PASSING: ReadonlySet<string> = new Set([
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'RESOURCE_EXHAUSTED',
  'INTERNAL',
  'CANCELLED',
  'UNKNOWN',
]);

/** Request and responses are in their wire form. */
export async function* resumedStream(transport: Transport, call: CallShape, first: Members, given?: CallOptions): AsyncGenerator<Members> {
  const { deadline: _, ...options } = given ?? {};
  const { signal } = options;
  let [request, limitMs, failures, failedAtMs] = [first, FIRST_MS_MAX, 0, performance.now()];
  while (signal?.aborted !== true) {
    const open = () => transport.serverStream(call.method, request as never, undefined, options);
    let hasAnswered = false;
    try {
      for await (const response of iterateStream(open, (answer) => [answer as Members], signal)) {
        [request, limitMs, hasAnswered] = [{ ...request, after: response['cursor'] }, OUTAGE_MS_MAX, true];
        yield response;
      }
      return;
    } catch (thrown) {
      const { code } = MillraceError.from(thrown);
      if (hasAnswered) [failures, failedAtMs] = [0, performance.now()];
      // A token can expire while the stream is open.
      const mayPass = PASSING.has(code) || (hasAnswered && code === 'UNAUTHENTICATED');
      if (!mayPass || performance.now() - failedAtMs >= limitMs) throw thrown;
    }
    await setTimeout(exponentialBackoffMs(PAUSES, failures++) * (0.5 + Math.random() / 2), undefined, { signal }).catch(() => undefined);
  }
}
