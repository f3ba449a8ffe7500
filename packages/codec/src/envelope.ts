/**
 * The fields of an "envelope", and their validation. An envelope is the JSON object `{ "millrace:codec": fields }` that the payload codec
 * sends in place of a value that is binary, encrypted, or offloaded to an object store. An encrypted value names its "subject": the owner
 * of the key, such as a customer. The format is in docs/reference/codec-format.md.
 */
import { CodecError } from './errors.ts';

export const MEMBER = 'millrace:codec';
/** The variable in which a job passes its subject on to a job or process that it calls. No handler sees it. */
export const INHERITED = 'millrace:subject';
export const OBJECT_ID = /^[0-9a-f]{32}$/;
export const KEY_ID = /^[\w.-]{1,64}$/;
export const CONTENT_BYTES_MAX = 256 * 1024 * 1024;
const SUBJECT_BYTES_MAX = 256;

export type PayloadType = 'json' | 'bytes';

/** The fields that AES-GCM authenticates as associated data. */
export interface Seal {
  readonly type: PayloadType;
  readonly subject: string;
  readonly key: string;
}

export interface Fields extends Partial<Seal> {
  readonly v: 1;
  readonly type: PayloadType;
  readonly data?: string;
  readonly object?: string;
  readonly size?: number;
  readonly sha256?: string;
}

export type Members = Readonly<Record<string, unknown>>;

export function isSubject(text: unknown): text is string {
  return typeof text === 'string' && text !== '' && Buffer.byteLength(text) <= SUBJECT_BYTES_MAX && !/\p{Surrogate}/u.test(text);
}

/** Validates an object's id, because it becomes a part of a file path or an S3 key. */
export function checkedObjectId(id: string): string {
  if (!OBJECT_ID.test(id)) throw malformed('its object has no valid id');
  return id;
}

export function malformed(problem: string): CodecError {
  return new CodecError('malformed', `Expected an envelope of the codec, but ${problem}. Set the variable anew`);
}

/** The checked fields of an object with the member {@link MEMBER}. */
export function fieldsOf(envelope: Members): Fields {
  const fields = Object(envelope[MEMBER]) as Members;
  const problem = Object.keys(envelope).length > 1 ? `it has more members than '${MEMBER}'` : problemOf(fields);
  if (problem !== undefined) throw malformed(problem);
  return fields as unknown as Fields;
}

export function isEnvelopeFields(fields: unknown): fields is Fields {
  return problemOf(Object(fields) as Members) === undefined;
}

const matches = (form: RegExp, text: unknown): boolean => typeof text === 'string' && form.test(text);

function problemOf({ v, type, subject, key, data, object, size, sha256 }: Members): string | undefined {
  if (v !== 1) return 'its version is not 1; a newer codec may have written it';
  if (type !== 'json' && type !== 'bytes') return 'its type is unknown';
  if ((subject !== undefined || key !== undefined) && !(isSubject(subject) && matches(KEY_ID, key))) return 'its subject or key is invalid';
  if (object === undefined) return isBase64(data) ? undefined : 'its data is no Base64';
  if (data !== undefined) return 'it has both data and an object';
  const isSize = typeof size === 'number' && Number.isInteger(size) && size >= 0 && size <= CONTENT_BYTES_MAX;
  return isSize && matches(OBJECT_ID, object) && matches(/^[0-9a-f]{64}$/, sha256) ? undefined : 'its reference is invalid';
}

/** Checked here, because Node's decoder silently skips invalid characters. */
function isBase64(text: unknown): boolean {
  if (typeof text !== 'string' || text.length % 4 !== 0) return false;
  const padding = text.endsWith('==') ? 2 : Number(text.endsWith('='));
  return !/[^A-Za-z0-9+/]/.test(text.slice(0, text.length - padding));
}

export function escaped(name: string): string {
  return /^millrace:codec~*$/.test(name) ? `${name}~` : name;
}

export function unescaped(name: string): string {
  return /^millrace:codec~+$/.test(name) ? name.slice(0, -1) : name;
}

/** The same bytes, not a copy. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
