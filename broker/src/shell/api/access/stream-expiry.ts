/** When and why a stream ends because its caller must prove again who they are. Clients open it again, and are checked then. */
import { status } from '../../../core/protocol/status.ts';
import { refuse } from '../../gateway/service/requests/refusal.ts';

/** Longest life of a stream that a web page's session has opened, ms. Only a new request renews the session or finds that it has ended. */
export const SESSION_STREAM_MS = 5 * 60_000;

export const RIGHTS_CHANGED = refuse(status.UNAVAILABLE, 'the access rules of the caller have changed; open the stream again');
/** The status is UNAVAILABLE, because UNAUTHENTICATED would make a client discard the token that it has renewed meanwhile. */
export const EXPIRED = refuse(status.UNAVAILABLE, 'the token or the session of the caller must be checked again; open the stream again');
