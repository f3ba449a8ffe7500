/**
 * Guards bulk calls against a filter value that is accidentally undefined or empty. It would be ignored, so the call would match too much.
 */
import { invalidArgument } from '../errors/errors.ts';

/** Throws INVALID_ARGUMENT for a member that is present but undefined or null, or is an empty list. On the wire, those are no condition. */
export function checkConditions(filter: object): void {
  for (const [name, value] of Object.entries(filter))
    if (value === undefined || value === null || (Array.isArray(value) && value.length === 0)) throw missingValue(name, value);
}

/** The same for undefined at any depth of a search filter. JSON would leave it out, so the broker cannot refuse it. */
export function checkNestedConditions(filter: unknown): void {
  if (typeof filter !== 'object' || filter === null) return;
  for (const [name, value] of Object.entries(filter)) {
    if (value === undefined) throw missingValue(name, value);
    checkNestedConditions(value);
  }
}

function missingValue(name: string, value: unknown): Error {
  const found = value === undefined ? 'undefined' : value === null ? 'null' : 'empty';
  return invalidArgument(
    `Expected at least one value in '${name}', but it is ${found}, which matches everything. Skip the call, or leave the condition out`,
  );
}
