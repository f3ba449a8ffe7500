/** Distinguishes a stream that a reverse proxy has timed out from a failure of the cluster. */

/**
 * A stream that was open for so long, in milliseconds, may have been ended by a proxy. HAProxy ends
 * idle streams after 50 s and nginx after 60 s. Traefik 3.6 ends each job stream after 60 s, also a busy
 * one: its `readTimeout` counts until a request is complete. The statuses are those of an outage
 * (UNAVAILABLE, INTERNAL, CANCELLED). So such an end is only a reason to open the stream again; if
 * the cluster is down, that will show it.
 */
const OPEN_MS_MIN = 30_000;

export function wasOpenForLong(openedAtMs: number, nowMs: number): boolean {
  return nowMs - openedAtMs >= OPEN_MS_MIN;
}
