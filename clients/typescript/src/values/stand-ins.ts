/**
 * Replaces `Error` objects inside variables with plain objects ("stand-ins"), because JSON would write an error as `{}`. A stand-in has the
 * error's name, message, causes and data members, but no credentials of an HTTP request.
 */
import { parseJson, stringifyJson } from './json.ts';
import { pathOfMember, problemOfInstance, tagOf } from './lost-values.ts';

/** The most nested errors within one error that keep their members. Errors that refer to each other would multiply without a limit. */
const INNER_ERRORS_MAX = 1_000;
/** An error that is nested more deeply inside another keeps only its name and message. */
const ERROR_DEPTH_MAX = 16;
const CREDENTIAL_HEADER = /authorization|cookie|api-?key|secret|token$/i;
const BOXES: ReadonlySet<string> = new Set(['Number', 'String', 'Boolean', 'BigInt']);

type Members = Readonly<Record<string, unknown>>;

interface Place {
  readonly key: string;
  readonly path: string;
  readonly parents: readonly object[];
  /** Set inside an error, and shared by all that is in it. */
  readonly outerError?: { readonly depth: number; innerErrors: number };
  readonly onReplaced: (path: string) => void;
}

/** Returns a copy in which errors are plain objects. Outside of errors, other values that JSON cannot hold are kept, and a cycle throws. */
export function withStandIns(variables: object, onReplaced: Place['onReplaced']): unknown {
  return copyOf(variables, { key: '', path: '', parents: [], onReplaced });
}

/** Whether this is an error of axios whose `toJSON` writes the whole request, with its credentials. */
export function writesRequest(value: object): boolean {
  return (value as Members)['isAxiosError'] === true && isObject((jsonOf(value, '') as Members | undefined)?.['config']);
}

function copyOf(given: unknown, place: Place): unknown {
  if (!isObject(given) || ArrayBuffer.isView(given) || BOXES.has(tagOf(given))) return given;
  const isCycle = place.parents.includes(given);
  if (place.outerError && (isCycle || typeof given['pipe'] === 'function')) throw new TypeError('A cycle or a stream is no data');
  if (isCycle) throw new TypeError(`'${place.path.replace(/^\./, '')}' is a circular reference: leave it out, or use an id`);
  if (place.path !== '' && isError(given)) return copyOfError(given, place);
  const value = jsonOf(given, place.key);
  if (value === null && tagOf(given) === 'Date' && !place.outerError) return given;
  if (value !== given && isObject(value) && place.path !== '' && isError(value)) return copyOfError(value, place);
  return copyOfContent(value, { ...place, parents: [...place.parents, given] });
}

function copyOfContent(value: unknown, place: Place): unknown {
  if (!isObject(value)) return value;
  if (Array.isArray(value))
    return value.map((item, index) => copyOf(item, { ...place, key: String(index), path: `${place.path}[${index}]` }));
  if (!place.outerError && (typeof value['then'] === 'function' || problemOfInstance(value) !== undefined)) return value;
  const isHeaders = place.outerError !== undefined && /headers$/i.test(place.key);
  const kept = Object.entries(value).filter(([key, member]) => typeof member !== 'function' && !(isHeaders && CREDENTIAL_HEADER.test(key)));
  return Object.fromEntries(kept.map(([key, member]) => [key, copyOf(member, { ...place, key, path: place.path + pathOfMember(key) })]));
}

function copyOfError(error: Members, place: Place): unknown {
  const outerError = place.outerError ?? { depth: place.parents.length, innerErrors: 0 };
  if (outerError.innerErrors++ > INNER_ERRORS_MAX || place.parents.length - outerError.depth > ERROR_DEPTH_MAX)
    return { name: String(error['name']), message: String(error['message']) };
  const inside = { ...place, outerError, parents: [...place.parents, error] };
  const isRequest = writesRequest(error);
  const written = jsonOf(error, place.key);
  if (!isObject(written) || Array.isArray(written)) return copyOfContent(written, inside);
  if (written === error || isRequest) place.onReplaced(place.path);
  const source = isRequest ? { ...written, config: targetOf(written['config'] as Members) } : written;
  const keys = new Set([...Object.keys(source), ...(written === error ? ['name', 'message', 'cause', 'errors'] : [])]);
  return Object.fromEntries([...keys].map((key) => [key, dataOf(source, { ...inside, key, path: place.path + pathOfMember(key) })]));
}

/**
 * Copies one member of an error, or leaves it out if it cannot be serialized. Libraries choose these members, so none may fail the call.
 */
function dataOf(error: Members, place: Place): unknown {
  try {
    const text = stringifyJson(copyOf(error[place.key], place));
    return text === undefined ? undefined : parseJson(text);
  } catch {
    // Drop the whole member, not just its cycles: it is typically a request or a socket, which holds credentials.
    return undefined;
  }
}

/** The method of a request, and its URL without user, password and query. */
function targetOf({ method, url }: Members): Members {
  return { method, url: typeof url === 'string' ? url.replace(/\/\/[^/?]*@/, '//').split(/[?#]/, 1)[0] : undefined };
}

function jsonOf(value: object, key: string): unknown {
  const { toJSON } = value as Members;
  return typeof toJSON === 'function' ? toJSON.call(value, key) : value;
}

/** The tag finds errors of another realm, and `instanceof` those that are made without a class. */
function isError(value: object): boolean {
  return value instanceof Error || ['Error', 'DOMException'].includes(tagOf(value)) || writesRequest(value);
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null;
}
