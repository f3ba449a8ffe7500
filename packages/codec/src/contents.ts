/**
 * Turns the bytes of a value (the payload) into the fields of an "envelope", and back. An envelope is the JSON object that the codec sends
 * in place of the value. Its content may be encrypted ("sealed") with the key of a subject, such as a customer, and is either inline or in
 * an object store. One instance serves one set of variables.
 */

import { createHash, createHmac, randomBytes } from 'node:crypto';
import { decrypt, encrypt, KEY_BYTES } from './cipher.ts';
import { bufferOf, CONTENT_BYTES_MAX, type Fields, KEY_ID, MEMBER, type PayloadType } from './envelope.ts';
import { CodecError } from './errors.ts';
import type { Settings } from './settings.ts';
import { askStoreWithRetries } from './store-retries.ts';
import type { KeyStore, ObjectStore, SubjectKey } from './stores.ts';

export interface Payload {
  readonly type: PayloadType;
  readonly bytes: Buffer;
}

const digestOf = (content: Uint8Array): string => createHash('sha256').update(content).digest('hex');

export class Contents {
  readonly #settings: Settings;
  /** Keys are cached only for this set of variables, so that deleting a subject's keys takes effect at once. */
  readonly #currentKeys = new Map<string, SubjectKey>();
  readonly #keys = new Map<string, Uint8Array>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Without a subject the payload is not sealed. */
  async write({ type, bytes }: Payload, subject: string | undefined, isStored: boolean): Promise<Fields> {
    let [content, fields]: [Buffer, Fields] = [bytes, { v: 1, type }];
    if (subject !== undefined) {
      const { id, key } = await this.#currentKey(subject);
      [content, fields] = [encrypt(bytes, key, { type, subject, key: id }), { ...fields, subject, key: id }];
    }
    if (content.length > CONTENT_BYTES_MAX)
      throw new CodecError('too-large', `Expected at most ${CONTENT_BYTES_MAX} bytes, but the value has ${content.length}. Split it`);
    if (!isStored) return { ...fields, data: content.toString('base64') };
    await this.#settings.markStore?.();
    const object = await askStoreWithRetries('object', async () => {
      // Each attempt takes a new id: a store must never get an id twice, and a failed attempt may still be writing.
      const id = randomBytes(16).toString('hex');
      await this.#objectStore().put(id, content);
      return id;
    });
    return { ...fields, object, size: content.length, sha256: digestOf(content) };
  }

  /** Returns a function that seals bytes without asking a store. */
  async sealer(subject: string): Promise<(bytes: Buffer) => Fields> {
    const { id, key } = await this.#currentKey(subject);
    const seal = { type: 'bytes', subject, key: id } as const;
    return (bytes) => ({ v: 1, ...seal, data: encrypt(bytes, key, seal).toString('base64') });
  }

  /** A digest of a name that only the subject's key can make, in 32 hexadecimal digits. */
  async nameDigest(name: string, subject: string): Promise<string> {
    const { key } = await this.#currentKey(subject);
    return createHmac('sha256', key).update(`${MEMBER}:name\n${name}`).digest('hex').slice(0, 32);
  }

  async read(fields: Fields): Promise<Buffer> {
    const { type, subject, key, object, data = '' } = fields;
    const contentOf = async () => (object === undefined ? Buffer.from(data, 'base64') : this.#load(object, fields));
    if (subject === undefined || key === undefined) return contentOf();
    // The key comes first: without it a download is of no use.
    const secret = await this.#key(subject, key);
    return decrypt(await contentOf(), secret, { type, subject, key });
  }

  async #load(id: string, { size, sha256 }: Fields): Promise<Buffer> {
    const content = await askStoreWithRetries('object', () => this.#objectStore().get(id));
    if (content === undefined) {
      const remedy = 'Give all clients and workers the same store, restore the object, or set the variable anew';
      throw new CodecError('object-missing', `Expected the object ${id} in the store, but it is missing. ${remedy}`);
    }
    if (content.length !== size || digestOf(content) !== sha256)
      throw new CodecError('damaged', `The object ${id} is not the one that was stored. Restore it, or set the variable anew`);
    return bufferOf(content);
  }

  async #currentKey(subject: string): Promise<SubjectKey> {
    const current = this.#currentKeys.get(subject) ?? (await askStoreWithRetries('key', () => this.#keyStore().current(subject)));
    if (current.key.length !== KEY_BYTES || typeof current.id !== 'string' || !KEY_ID.test(current.id))
      throw new CodecError('damaged', `Expected the key store to give ${KEY_BYTES} bytes and an id like ${KEY_ID} for '${subject}'`);
    this.#currentKeys.set(subject, current);
    return current;
  }

  async #key(subject: string, id: string): Promise<Uint8Array> {
    const key = this.#keys.get(`${id}:${subject}`) ?? (await askStoreWithRetries('key', () => this.#keyStore().get(subject, id)));
    if (key === undefined) {
      const remedy = 'Give all clients and workers the same key store, or restore the key';
      throw new CodecError('key-missing', `Expected the key '${id}' of the subject '${subject}', but it is missing. ${remedy}`);
    }
    this.#keys.set(`${id}:${subject}`, key);
    return key;
  }

  #keyStore(): KeyStore {
    if (this.#settings.keys) return this.#settings.keys;
    throw new CodecError('not-configured', "The value is sealed, but this codec has no key store. Give it the option 'encrypt'");
  }

  #objectStore(): ObjectStore {
    if (this.#settings.store) return this.#settings.store;
    throw new CodecError('not-configured', "The value is stored, but this codec has no object store. Give it the option 'offload'");
  }
}
