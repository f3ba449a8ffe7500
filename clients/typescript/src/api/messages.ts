/**
 * Validates the messages of `client.api`, and converts them to and from their wire form, driven by tables generated from the .proto files.
 */
import { invalidArgument } from '../errors/errors.ts';
import { checkNames } from '../values/known-names.ts';
import type { CallShape, FieldShape, Members, MessageShape } from './shapes.ts';
import { VALUES } from './values.ts';

/**
 * Throws INVALID_ARGUMENT for a field that is unknown, missing or of the wrong type. Ignoring a misspelled filter would select too much.
 */
export function checkMessage(shape: MessageShape, given: unknown, path: string): void {
  if (typeof given !== 'object' || given === null || Array.isArray(given)) throw misfit(path, 'an object', given);
  checkNames(`fields of '${path}'`, given, shape);
  for (const [name, field] of Object.entries(shape)) {
    const [value, place] = [(given as Members)[name], `${path}.${name}`];
    if (value === undefined) {
      if (field.isRequired) throw invalidArgument(`Expected '${place}', but it is missing`);
    } else if (!field.isList) checkValue(field, value, place);
    else if (!Array.isArray(value)) throw misfit(place, 'a list', value);
    else for (const [index, item] of value.entries()) checkValue(field, item, `${place}[${index}]`);
  }
}

function checkValue(field: FieldShape, value: unknown, path: string): void {
  if (field.value === undefined) checkMessage(field.message, value, path);
  else if (!field.value.fits(value) || (value === null && field.value !== VALUES.json)) throw misfit(path, field.value.expected, value);
}

function misfit(path: string, expected: string, value: unknown): Error {
  // Never quote a string, because it may be confidential.
  const got =
    value === null || typeof value === 'number' ? String(value) : Array.isArray(value) ? 'a list' : `a value of type ${typeof value}`;
  return invalidArgument(`Expected '${path}' to be ${expected}, but got ${got}`);
}

const fieldLists = new Map<MessageShape, readonly (readonly [string, FieldShape])[]>();

/** Cached, because this runs for every job completion. */
function fieldsOf(shape: MessageShape): readonly (readonly [string, FieldShape])[] {
  let fields = fieldLists.get(shape);
  if (fields === undefined) fieldLists.set(shape, (fields = Object.entries(shape)));
  return fields;
}

/** Gives each field a value, as interceptors expect. It ignores members that the message does not have. */
export function messageToWire(shape: MessageShape, given: Members, tenantId: string): Members {
  const message: Members = {};
  for (const [name, field] of fieldsOf(shape)) {
    const convert = (one: unknown) =>
      field.value ? field.value.toWire(one, name) : messageToWire(field.message, one as Members, tenantId);
    const value = given[name];
    const isAbsent = value === undefined || (value === null && !NULL_IS_GIVEN.has(field.value));
    message[field.wireName ?? name] = isAbsent ? defaultOf(field, given, tenantId) : mapField(field, value, convert);
  }
  return message;
}

/** For these types, null is a real value or an error. For all others, the client's hand-written methods treat null as absent. */
const NULL_IS_GIVEN: ReadonlySet<unknown> = new Set([VALUES.json, VALUES.variables, VALUES.key]);

function defaultOf(field: FieldShape, siblings: Members, tenantId: string): unknown {
  if (field.isList) return [];
  if (field.isTenant) return tenantId;
  if (field.message && (field.isSentEmpty || (field.sentEmptyWith && siblings[field.sentEmptyWith])))
    return messageToWire(field.message, {}, tenantId);
  return field.defaultValue ?? (field.hasPresence ? undefined : field.value?.zero);
}

/** Converts a response from the wire. The caller names its generated type. */
export function responseOf<Response = never>(call: CallShape, answer: object): Response {
  return messageFromWire(call.response, answer as Members) as Response;
}

function messageFromWire(shape: MessageShape, message: Members): Members {
  const converted: Members = {};
  for (const [name, field] of fieldsOf(shape)) {
    const convert = (one: unknown) => (field.value ? field.value.fromWire(one) : messageFromWire(field.message, one as Members));
    const value = message[field.wireName ?? name];
    converted[name] = value === undefined || (field.zeroIsAbsent && value === 0n) ? undefined : mapField(field, value, convert);
  }
  return converted;
}

/** Applies a function to the value of a field, or to each of its values. */
export function mapField(field: FieldShape, value: unknown, change: (one: unknown) => unknown): unknown {
  return field.isList ? Array.from(value as Iterable<unknown>, (one) => change(one)) : change(value);
}
