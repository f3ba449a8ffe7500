/** Drains and moves take long, and meanwhile proxies and clusters are restarted. */
import { MillraceError } from '@millrace/client';

/** Returns null for an error that waiting may cure, and throws any other. */
export function unlessPassing(error: unknown): null {
  if (MillraceError.is(error) && (error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED')) return null;
  throw error;
}
