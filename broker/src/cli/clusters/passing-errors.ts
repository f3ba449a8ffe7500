/** Recognizes transient errors. Drains and moves take long, and must survive restarts of proxies and clusters. */
import { MillraceError } from '@millrace/client';

/** The transient codes. The REST API uses RESOURCE_EXHAUSTED for a cluster that is down, so that clients repeat the query. */
const PASSING: ReadonlySet<string> = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED']);

/** Returns null for an error that waiting may fix, and throws any other. */
export function unlessPassing(error: unknown): null {
  if (MillraceError.is(error) && PASSING.has(error.code)) return null;
  throw error;
}
