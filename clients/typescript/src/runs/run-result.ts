/**
 * Restores the result of an enqueued job. The broker stores results as JSON objects, so a worker wraps any other value as `value`, and
 * marks that case, or a handler that returned nothing, with the member `millrace:kind`.
 */
import type { Variables } from '../values/variables.ts';

/** Returns what the handler has returned. */
export function readRunResult(stored: Variables | undefined): unknown {
  const kind = stored?.['millrace:kind'];
  return kind === 'nothing' || kind === 'value' ? stored?.['value'] : stored;
}
