/** Ends a stream when its caller must prove again who they are. Its reader opens it again behind its cursor, and is checked then. */
import { status } from '../../../core/protocol/status.ts';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import { type Refusal, refuse } from '../../gateway/service/refusal.ts';
import { systemClock } from '../../platform/clock.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';

/** A token is accepted for a moment after its expiry, in which its reader must not reconnect without a pause. Milliseconds. */
const STREAM_MS_MIN = 30_000;
/** Only a request renews a session, or finds that it has ended. Milliseconds. */
const SESSION_STREAM_MS = 5 * 60_000;

/** Ends a stream. Clients open it again, and are then checked by the new rules. */
export const RIGHTS_CHANGED = refuse(status.UNAVAILABLE, 'the access rules of the caller have changed; open the stream again');
/** UNAUTHENTICATED would make a client discard the token that it has renewed meanwhile. */
const EXPIRED = refuse(status.UNAVAILABLE, 'the token or the session of the caller must be checked again; open the stream again');

/** `authorization` is the caller's own header. One who has none, as in a session or behind a proxy, is checked at intervals. */
export function onExpiry(
  caller: Caller | undefined,
  authorization: string | undefined,
  timers: Timers,
  end: (refusal: Refusal) => void,
): Cancel {
  if (caller?.proof === undefined) return () => undefined;
  const leftMs = authorization === undefined ? SESSION_STREAM_MS : expiryMsOf(authorization) - systemClock.nowMs();
  return timers.schedule(Math.max(STREAM_MS_MIN, leftMs), () => end(EXPIRED));
}

/** The token has been verified. The library for that is loaded only by a broker that asks who calls. */
function expiryMsOf(authorization: string): number {
  const [, claims = ''] = authorization.split('.');
  return (JSON.parse(new TextDecoder().decode(Buffer.from(claims, 'base64url'))) as { exp: number }).exp * 1000;
}
