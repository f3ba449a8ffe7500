/** Reads the result of a run, which the broker keeps as an object: see docs/reference/jobs.md. */
import type { Variables } from '../values/variables.ts';

/** Returns what the handler has returned. */
export function readRunResult(stored: Variables | undefined): unknown {
  const kind = stored?.['millrace:kind'];
  return kind === 'nothing' || kind === 'value' ? stored?.['value'] : stored;
}
