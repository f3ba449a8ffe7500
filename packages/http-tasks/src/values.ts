/** Small operations on JSON values. */
import { stringifyJson } from '@millrace/client/internal';
import { invalid } from './call-error.ts';

export type Members = Readonly<Record<string, unknown>>;

export function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
}

/** A string as it is, anything else as JSON. */
export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : (stringifyJson(value) ?? '');
}

/** Copies a value, and replaces each name of a member and each value that contains no others. */
export function mapLeaves(value: unknown, replace: (leaf: unknown, isName: boolean) => unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => mapLeaves(item, replace));
  if (!isObject(value)) return replace(value, false);
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [replace(name, true), mapLeaves(member, replace)]));
}

/** Copies a value without the members that are null. Items of lists keep their places. */
export function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).flatMap(([name, member]) => (member === null ? [] : [[name, withoutNulls(member)]])));
}

export function isTrue(value: unknown): boolean {
  return value === true || value === 'true';
}

/** The entries of a context as texts. A list repeats its name, and null is left out. */
export function pairsOf(what: string, value: unknown): [string, string][] {
  if (value === undefined || value === null || value === '') return [];
  if (!isObject(value)) throw invalid(`'${what}' to be a context such as ={name: "value"}`, 'it is none');
  return Object.entries(value).flatMap(([name, member]) =>
    [member]
      .flat()
      .flatMap((item): [string, string][] => (item === null ? [] : [[name, typeof item === 'number' ? decimalOf(item) : textOf(item)]])),
  );
}

/** Without an exponent, which outside of JSON many servers refuse, or read only up to the `e`. */
function decimalOf(number: number): string {
  const [, sign, first, rest = '', exponent] = /^(-?)(\d)(?:\.(\d+))?e(.+)$/.exec(String(number)) ?? [];
  if (exponent === undefined) return textOf(number);
  const places = Number(exponent);
  return places < 0 ? `${sign}0.${'0'.repeat(-places - 1)}${first}${rest}` : `${sign}${first}${rest.padEnd(places, '0')}`;
}

/** The names of the members that are neither null nor an empty string. */
export function namesSet(members: Members): readonly string[] {
  return Object.keys(members).filter((name) => (members[name] ?? '') !== '');
}
