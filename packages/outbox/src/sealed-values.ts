/**
 * Encrypts ("seals") the variables of a new outbox row, if a payload codec in this process is configured to encrypt them, so that they
 * never reach the table in plain text. An encrypted value is an "envelope": a JSON object with the member `millrace:codec`.
 */
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { withBinaryValues } from './binary-values.ts';
import { invalid } from './table.ts';

type Seal = (variables: object) => Promise<object>;

/**
 * The global under which `@millrace/codec` maps each name to encrypt, in lower case, to its function, or to null if several codecs have it.
 */
const SEALERS = Symbol.for('millrace.codec.rowSealers');

/** Takes and gives JSON. Undefined if there is nothing to seal. Throws INVALID_ARGUMENT if more than one codec applies. */
export function sealed(variables: string): Promise<string> | undefined {
  const sealers = (globalThis as Record<symbol, ReadonlyMap<string, Seal | null> | undefined>)[SEALERS];
  if (!sealers?.size || variables === '') return undefined;
  const parsed = parseJson(variables) as object;
  const names = plainNamesIn(parsed).filter((name) => sealers.has(name.toLowerCase()));
  if (names.length === 0) return undefined;
  const [seal, ...others] = new Set(names.map((name) => sealers.get(name.toLowerCase())));
  if (!seal || others.length > 0)
    throw invalid(
      `Expected one codec in this process that seals '${names[0]}', but there are several. Create it once, or pass await codec.encode(variables)`,
    );
  return seal(withBinaryValues(parsed)).then((written) => stringifyJson(written) ?? '');
}

/** The names, at any depth, of the members that are neither null nor an envelope. */
function plainNamesIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(plainNamesIn);
  if (typeof value !== 'object' || value === null || isEnvelope(value)) return [];
  return Object.entries(value).flatMap(([name, member]) => (member === null || isEnvelope(member) ? [] : [name, ...plainNamesIn(member)]));
}

function isEnvelope(value: unknown): boolean {
  return Object.hasOwn(Object(value) as object, 'millrace:codec');
}
