/**
 * The options of the payload codec, and their checks. To "seal" a value is to encrypt it with the key of its subject, such as a customer.
 */
import { checkNames } from '@millrace/client/internal';
import { OutsideMarks } from './outside-marks.ts';
import type { KeyStore, ObjectStore } from './stores.ts';
import { warnOnce } from './warning.ts';

/** Which variables are moved to an object store. */
export interface OffloadOptions {
  readonly store: ObjectStore;
  /** A variable with more bytes, as JSON or binary, is stored. Default: 262,144. */
  readonly above?: number | undefined;
}

/** Which values are sealed, and with whose key. */
export interface EncryptOptions {
  readonly keys: KeyStore;
  /** Names of the variables to seal. Members of these names are sealed at any depth, in any letter case. */
  readonly variables: readonly string[];
  /** Name of the variable that says whose data it is, such as `customerId`. Its value, a text or a whole number, stays readable. */
  readonly subject: string;
  /**
   * Seals the error messages, stack traces, log lines and progress of each job that has a subject, and the names of its steps, sleeps,
   * waits and calls; `decodeText` opens them. False leaves texts readable, and replaces the sealed values that are recognized in them.
   * Default: as false, and it warns of such texts.
   */
  readonly texts?: boolean | undefined;
}

/** Options of `createCodec`. Without any, the codec only carries binary values. */
export interface CodecOptions {
  readonly offload?: OffloadOptions | undefined;
  readonly encrypt?: EncryptOptions | undefined;
}

export interface Settings {
  readonly store: ObjectStore | undefined;
  /** Records in the object store that the writer's cluster uses it, so that no other cluster deletes its objects. It never rejects. */
  readonly markStore?: (() => Promise<void>) | undefined;
  readonly outsideMarks: OutsideMarks;
  /** Larger values are offloaded to the object store. Infinite without a store. */
  readonly inlineBytesMax: number;
  readonly keys: KeyStore | undefined;
  readonly sealsTexts: boolean;
  /** The program has not chosen whether texts are sealed. */
  readonly warnsOfTexts: boolean;
  /** The names of the members to encrypt, in lower case. */
  readonly sealedNames: ReadonlySet<string>;
  readonly subjectName: string | undefined;
}

const INLINE_BYTES_DEFAULT = 256 * 1024;

export function settingsOf(options: CodecOptions): Settings {
  checkNames('options of createCodec', options, { offload: true, encrypt: true });
  const { offload, encrypt } = options;
  if (offload !== undefined) checkOffload(offload);
  if (encrypt !== undefined) checkEncrypt(encrypt);
  return {
    store: offload?.store,
    outsideMarks: new OutsideMarks(offload?.store),
    inlineBytesMax: offload === undefined ? Number.POSITIVE_INFINITY : (offload.above ?? INLINE_BYTES_DEFAULT),
    keys: encrypt?.keys,
    sealsTexts: encrypt?.texts === true,
    warnsOfTexts: encrypt?.texts === undefined,
    sealedNames: new Set(encrypt?.variables.map((name) => name.toLowerCase())),
    subjectName: encrypt?.subject,
  };
}

function checkOffload(offload: OffloadOptions): void {
  checkNames('options of offload', offload, { store: true, above: true });
  const { store, above = 0 } = offload;
  if (typeof store?.put !== 'function') throw new TypeError("Expected an object store in offload.store, such as folderStore('objects')");
  if (!Number.isSafeInteger(above) || above < 0) throw new RangeError(`Expected a number of bytes in offload.above, but got ${above}`);
}

function checkEncrypt(encrypt: EncryptOptions): void {
  checkNames('options of encrypt', encrypt, { keys: true, variables: true, subject: true, texts: true });
  const { keys, variables, subject } = encrypt;
  if (typeof keys?.current !== 'function') throw new TypeError("Expected a key store in encrypt.keys, such as folderKeys('keys')");
  if (typeof subject !== 'string' || subject === '') throw new TypeError('Expected the name of a variable in encrypt.subject');
  if (subject.includes('.'))
    warnOnce(
      'MILLRACE_CODEC_SUBJECT_PATH',
      `encrypt.subject is a name, not a path: '${subject}' matches only a member with that dot in its name`,
    );
  if (typeof (encrypt.texts ?? false) !== 'boolean') throw new TypeError('Expected true or false in encrypt.texts');
  const names: unknown = variables;
  if (!Array.isArray(names) || names.some((name) => typeof name !== 'string'))
    throw new TypeError('Expected a list of names in encrypt.variables');
  // A path or a pattern would match nothing, and the value would be written in the clear.
  const path = variables.find((name) => /[.*]/.test(name));
  if (path !== undefined) throw new RangeError(`Expected plain names in encrypt.variables, but got '${path}'. A name counts at any depth`);
  if (variables.includes(subject)) throw new RangeError(`The subject '${subject}' cannot be sealed: it names the key. Use an id for it`);
}
