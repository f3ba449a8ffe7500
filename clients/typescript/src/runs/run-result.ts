/** Reads the result of a run, which the broker keeps as an object: see docs/reference/jobs.md. */
import type { Edition } from '../edition.ts';
import type { Variables } from '../values/variables.ts';

/** Under the edition, what the handler has returned. Without it, the object without its record. */
export function readRunResult(stored: Variables | undefined, edition: Edition | undefined): unknown {
  if (stored?.['millrace:kind'] !== 'nothing' && stored?.['millrace:kind'] !== 'value') return stored;
  const { 'millrace:kind': _, ...plain } = stored;
  return edition === undefined ? plain : plain['value'];
}
