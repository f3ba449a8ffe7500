/** Editions: one option that chooses the recommended defaults of a year. See docs/guide/editions.md. */
import { invalidArgument } from './errors/errors.ts';

/** With 2027, a run ends as failed after its last attempt, and durable steps are strict. An explicit option still wins. */
export type Edition = 2027;

/**
 * Returns `option`, or else the edition in `MILLRACE_EDITION`; undefined if neither is set. Throws MillraceError INVALID_ARGUMENT for
 * an edition that this version does not know.
 */
export function resolveEdition(
  option: Edition | undefined,
  env: Readonly<Record<string, string | undefined>> = process.env,
): Edition | undefined {
  const given = option ?? (env['MILLRACE_EDITION']?.trim() || undefined);
  if (given === undefined) return undefined;
  if (String(given) === '2027') return 2027;
  const name = given === option ? 'edition' : 'MILLRACE_EDITION';
  throw invalidArgument(`Expected ${name} to be 2027, but got ${JSON.stringify(given)}. A later edition needs a newer SDK`);
}
