/** Converts variables between the objects of programs and the JSON text on the wire. */
import { invalidArgument, MillraceError, messageOf } from '../errors/errors.ts';
import { parseJson, stringifyJson } from './json.ts';
import { lostValue } from './lost-values.ts';
import { withStandIns, writesRequest } from './stand-ins.ts';
import { describeIssues, type Schema } from './standard-schema.ts';

/** Variables of a process, by name. Integers beyond 2^53 are bigint. */
export type Variables = Record<string, unknown>;

/**
 * Writes variables as JSON text; '' for undefined, which means `{}`. Throws MillraceError
 * INVALID_ARGUMENT for everything that is no object with members: null, arrays, dates, maps, sets,
 * plain values, cycles. The same for a value at any depth that JSON would empty or alter.
 *
 * @example
 * encodeVariables({ id: 12345678901234567890n }); // '{"id":12345678901234567890}'
 */
export function encodeVariables(variables: object | undefined): string {
  return encode(variables, false);
}

/**
 * Writes variables as the commands of a client do: like {@link encodeVariables}, but an `Error` becomes its name, message,
 * causes and data members. The first such error emits the process warning millrace-value-replaced.
 */
export function encodeVariablesLeniently(variables: object | undefined): string {
  return encode(variables, true);
}

function encode(variables: object | undefined, isLenient: boolean): string {
  if (variables === undefined) return '';
  if (typeof variables !== 'object' || variables === null || Array.isArray(variables)) throw notAnObject(variables);
  if (variables instanceof Map || variables instanceof Set) throw notAnObject(variables);
  const text = textOf(variables, isLenient);
  if (!text?.startsWith('{')) throw notAnObject(variables);
  return text;
}

/**
 * Throws MillraceError INVALID_ARGUMENT if JSON cannot hold the variables as they are. Its message has the
 * path of the value, such as a `Map` or a promise.
 */
export function checkVariables(variables: object): void {
  encodeVariables(variables);
}

/**
 * Reads variables from JSON text; `{}` for ''. Throws MillraceError MALFORMED_ANSWER when the text
 * is no JSON object.
 */
export function decodeVariables<V extends object = Variables>(text: string): V {
  if (text === '') return {} as V;
  const value = valueOf(text);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw malformed(text);
  return value as V;
}

/**
 * Checks and converts variables with a schema. Rejects with MillraceError MALFORMED_ANSWER when
 * they do not fit.
 */
export async function validateVariables<V extends object>(schema: Schema<unknown, V>, variables: object): Promise<V> {
  const checked = await schema['~standard'].validate(variables);
  if (checked.issues === undefined) return checked.value;
  const reason = `Expected variables that fit the schema, but ${describeIssues(checked.issues)}`;
  throw new MillraceError('MALFORMED_ANSWER', reason, { details: { reason } });
}

/** Reads any JSON text; null for ''. Throws MillraceError MALFORMED_ANSWER when it is no JSON. */
export function decodeValue(text: string): unknown {
  return text === '' ? null : valueOf(text);
}

function textOf(variables: object, isLenient: boolean): string | undefined {
  try {
    return isLenient ? lenientTextOf(variables) : exactTextOf(variables);
  } catch (error) {
    throw invalidArgument(`Expected variables that can be written as JSON, but ${messageOf(error)}`, error);
  }
}

function exactTextOf(variables: unknown, countsAsError?: (value: object) => boolean): string | undefined {
  const text = stringifyJson(variables);
  const lost = lostValue(variables, countsAsError);
  if (lost !== undefined) throw new TypeError(`${subjectOf(lost.path)} ${lost.problem}`);
  return text;
}

/** Tries plain serialization first, and copies the variables to replace their errors only if that fails. */
function lenientTextOf(variables: object): string | undefined {
  try {
    return exactTextOf(variables, writesRequest);
  } catch (error) {
    if (writesRequest(variables)) throw error;
    let firstPath: string | undefined;
    const text = exactTextOf(withStandIns(variables, (path) => void (firstPath ??= path)));
    if (firstPath !== undefined) warnOnce(firstPath);
    return text;
  }
}

function subjectOf(path: string): string {
  return path === '' ? 'they are' : `'${path.replace(/^\./, '')}' is`;
}

let hasWarned = false;

function warnOnce(path: string): void {
  if (hasWarned) return;
  hasWarned = true;
  const standIn = 'an Error, which is sent as its name, message, causes and data members';
  const message = `The variable ${subjectOf(path)} ${standIn}. Convert it yourself to choose what is stored`;
  process.emitWarning(message, { code: 'millrace-value-replaced' });
}

function valueOf(text: string): unknown {
  try {
    return parseJson(text);
  } catch (error) {
    throw malformed(text, error);
  }
}

function notAnObject(value: unknown): MillraceError {
  const kind =
    value === null
      ? 'null'
      : Array.isArray(value)
        ? 'an array'
        : value instanceof Object
          ? `a ${value.constructor.name}`
          : `a ${typeof value}`;
  return invalidArgument(`Expected variables to be an object with members, but got ${kind}`);
}

function malformed(text: string, cause?: unknown): MillraceError {
  const shown = text.length > 60 ? `${text.slice(0, 60)}...` : text;
  const reason = `Expected the JSON text of an object, but got ${shown}`;
  return new MillraceError('MALFORMED_ANSWER', reason, { details: { reason }, cause });
}
