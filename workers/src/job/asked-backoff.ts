/** Validates the backoff that a handler asks for. It often comes from an HTTP header such as Retry-After, so it can be anything. */
import { inspect } from 'node:util';
import { sdkFields } from '../execution/job-reporter.ts';
import type { Logger } from '../telemetry/log.ts';
import { type Duration, durationMs, PLAUSIBLE_MS_MAX } from '../time/duration.ts';

const IGNORED = "backoff ignored: the default applies. Pass milliseconds, or a text with a unit such as '5s'";

/** Returns the backoff in milliseconds, or undefined if there is none. An invalid or implausibly long one is logged and ignored. */
export function askedBackoffMs(backoff: Duration | undefined, ctx: { readonly log: Logger }): number | undefined {
  if (backoff === undefined) return undefined;
  try {
    const waitMs = durationMs(backoff);
    if (waitMs <= PLAUSIBLE_MS_MAX) return waitMs;
  } catch {
    // The warning shows the value.
  }
  ctx.log.warn(IGNORED, sdkFields({ code: 'worker-backoff-ignored', backoff: inspect(backoff) }));
  return undefined;
}
