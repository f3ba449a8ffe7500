/** Reads and writes the JSON that a model sees, and checks it against a JSON Schema in words that the model can act on. */
import { type Schema, Validator } from '@cfworker/json-schema';
import { parseJson, stringifyJson } from '@millrace/client/internal';

/** A JSON Schema, draft 7 to 2020-12. */
export type JsonSchema = Readonly<Record<string, unknown>>;

/** Violations that one message lists. */
const VIOLATIONS_MAX = 10;
const STRINGS_AND_NUMBERS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

/** A value as a model reads it. */
export function asText(content: unknown): string {
  return typeof content === 'string' ? content : (stringifyJson(content) ?? 'null');
}

/** The value, or the beginning of its text with a remark if that has more than `lengthMax` characters. */
export function shortened(content: unknown, lengthMax: number): unknown {
  const text = asText(content);
  if (text.length <= lengthMax) return content;
  // Half of a surrogate pair is not valid text.
  const kept = text.slice(0, lengthMax).replace(/[\ud800-\udbff]$/, '');
  return `${kept}\n[Cut off: ${text.length - kept.length} more characters]`;
}

/** The JSON in a text, also inside a Markdown code block; undefined if it is none. Long numbers keep their digits. */
export function jsonIn(text: string): unknown {
  try {
    const json = /^```(?:json)?([\s\S]*)```$/.exec(text.trim())?.[1] ?? text;
    // Validate the original first: quoting a number, as the next line may do, could turn invalid JSON into valid JSON.
    JSON.parse(json);
    return parseJson(json.replace(STRINGS_AND_NUMBERS, (token) => (token.startsWith('"') ? token : storable(token))));
  } catch {
    return undefined;
  }
}

/**
 * Quotes a number token that a process variable could not hold without losing digits before the decimal point. Numbers within the safe
 * integer range stay doubles, so that a model's 0.333… remains a number.
 */
function storable(token: string): string {
  const number = Number(token);
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return token;
  const whole = /^(-?\d+)(?:\.0+)?$/.exec(token)?.[1];
  if (whole !== undefined) return BigInt(whole) >= -(2n ** 63n) && BigInt(whole) < 2n ** 64n ? whole : `"${token}"`;
  const digits = token.replace(/e.*|[-.]/gi, '').replace(/^0+/, '');
  const shortest = number.toExponential().replace(/e.*|[-.]/g, '');
  // The token stays a number if a double has the same digits. With an exponent, the broker reads it as a double at any size.
  return digits === shortest.padEnd(digits.length, '0') ? token : `"${token}"`;
}

/** A copy with long integers rounded, for libraries that know no bigint. */
export function withoutBigInt(value: unknown): unknown {
  return JSON.parse(stringifyJson(value) ?? 'null');
}

/** What is wrong with a value; undefined if nothing is. */
export function violationsOf(schema: JsonSchema, value: unknown): string | undefined {
  // The validator writes into the schema that it gets.
  const { errors } = new Validator(withoutBigInt(schema) as Schema, '2020-12', false).validate(withoutBigInt(value));
  // An error of these keywords only says that a member has one.
  const causes = errors.filter(({ keyword }) => !['properties', 'items', 'false'].includes(keyword));
  const lines = (causes.length > 0 ? causes : errors)
    .filter((one) => one.keyword !== 'additionalProperties' || !isDeclared(one.error, errors))
    .map(({ instanceLocation, error }) => (instanceLocation === '#' ? error : `${decodeURI(instanceLocation.slice(2))}: ${error}`));
  if (errors.length === 0) return undefined;
  const hasLongNumber = lines.some((line) => line.includes('type "string"')) && /"-?\d[\d.]*(?:\d{15}|e\+?\d{3})/i.test(asText(value));
  return [...lines.slice(0, VIOLATIONS_MAX), ...(hasLongNumber ? ['A number with too many digits counts as a string.'] : [])].join(' ');
}

/** The validator also reports a declared property with a wrong value as an additional one. */
function isDeclared(text: string, errors: readonly { readonly keyword: string; readonly error: string }[]): boolean {
  return errors.some(({ keyword, error }) => keyword === 'properties' && error === text.replace('additional properties ', ''));
}
