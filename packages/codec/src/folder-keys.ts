/**
 * A store of encryption keys in a folder. Each "subject" (whose data a key encrypts, such as a customer) has a subfolder with:
 *
 * - `1.key`, `2.key` and so on: its keys, of which the highest is current.
 * - `*.use`: one file for each "use", a combination of subject variable, tenant and cluster for which its keys have encrypted data.
 *   `millrace erase` reads them, so that it does not delete keys that another cluster needs.
 * - `deleted`: a tombstone, once its keys are destroyed.
 *
 * The SDKs of all languages share this layout: see "Key stores" in docs/reference/codec-format.md.
 */
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { link, mkdir, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { type Duration, parseDuration } from '@millrace/client';
import { checkNames } from '@millrace/client/internal';
import { KEY_BYTES } from './cipher.ts';
import { CodecError } from './errors.ts';
import { codeOf, expectFolder, syncFolder, unlessMissing, writeDurably } from './files.ts';
import type { KeyStore, KeyUse, SubjectKey } from './stores.ts';

const DELETED = 'deleted';
const USE = '.use';
/**
 * Most uses per subject, since a folder that tests share sees ever new clusters. Beyond it, the empty use `{}` marks the list incomplete.
 */
const USES_MAX = 64;
const KEY_FILE = /^[1-9]\d{0,14}\.key$/;

/** Options of `folderKeys`. */
export interface FolderKeysOptions {
  /** A subject whose newest key is older gets a new one with its next write. Default: never. */
  readonly rotateAfter?: Duration | undefined;
}

/**
 * Keeps keys as unencrypted files of a folder, which must exist and be shared by all clients and workers. Its file system needs hard
 * links. Keep it apart from the broker's data and backups.
 */
export function folderKeys(path: string, options: FolderKeysOptions = {}): KeyStore {
  checkNames('options of folderKeys', options, { rotateAfter: true });
  const ageMsMax = options.rotateAfter === undefined ? undefined : parseDuration(options.rotateAfter);
  if (ageMsMax !== undefined && ageMsMax <= 0) throw new RangeError(`Expected a positive rotateAfter, but got ${options.rotateAfter}`);
  const root = resolve(path);
  const of = async (subject: string): Promise<SubjectFolder> => {
    await expectFolder(root);
    return new SubjectFolder(root, subject);
  };
  return {
    current: async (subject) => (await of(subject)).current(ageMsMax),
    get: async (subject, id) => (await of(subject)).get(id),
    rotate: async (subject) => (await of(subject)).rotate(),
    delete: async (subject) => (await of(subject)).delete(),
    noteKeyUse: async (subject, use) => (await of(subject)).note(use),
    keyUses: async (subject) => (await of(subject)).uses(),
  };
}

function useFileOf(text: string): string {
  return createHash('sha256').update(text).digest('hex') + USE;
}

class SubjectFolder {
  readonly #folder: string;
  readonly #subject: string;

  constructor(root: string, subject: string) {
    this.#folder = join(root, createHash('sha256').update(subject).digest('hex'));
    this.#subject = subject;
  }

  async current(ageMsMax: number | undefined): Promise<SubjectKey> {
    const newest = await this.#newest();
    const isDue = newest === 0 || (ageMsMax !== undefined && (await this.#ageMs(newest)) > ageMsMax);
    return isDue ? this.#create(newest + 1) : this.#existing(newest);
  }

  async get(id: string): Promise<Uint8Array | undefined> {
    const key = KEY_FILE.test(`${id}.key`) ? await unlessMissing(readFile(this.#fileOf(id))) : undefined;
    // After the read, so that a key which is being deleted does not count as missing.
    await this.#expectUndeleted();
    return key;
  }

  async rotate(): Promise<SubjectKey> {
    return this.#create((await this.#newest()) + 1);
  }

  async delete(): Promise<number> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await writeDurably(join(this.#folder, DELETED), new Uint8Array(), 0o600);
    await this.#sync();
    const names = (await readdir(this.#folder)).filter((name) => name !== DELETED);
    for (const name of names) await rm(join(this.#folder, name), { force: true });
    await syncFolder(this.#folder);
    return names.filter((name) => KEY_FILE.test(name)).length;
  }

  async note({ subjectName, tenantId, clusterIdentity }: KeyUse): Promise<void> {
    const names = await this.#names();
    const text = JSON.stringify({ subjectName, tenantId, clusterIdentity });
    if (names.includes(DELETED) || names.includes(useFileOf(text))) return;
    const count = names.filter((name) => name.endsWith(USE)).length;
    const isIncomplete = count >= USES_MAX || (count === 0 && names.some((name) => KEY_FILE.test(name)));
    try {
      if (isIncomplete && !names.includes(useFileOf('{}'))) await this.#writeUse('{}');
      if (count < USES_MAX) await this.#writeUse(text);
    } catch (error) {
      // Recording a use is optional. A program with read-only access must still encrypt, and a concurrent deletion removes temporary files.
      if (!['EROFS', 'EACCES', 'EPERM', 'ENOENT'].includes(codeOf(error) ?? '')) throw error;
    }
  }

  async uses(): Promise<readonly KeyUse[]> {
    const names = (await this.#names()).filter((name) => name.endsWith(USE));
    return Promise.all(names.map(async (name) => JSON.parse(await readFile(join(this.#folder, name), 'utf8')) as KeyUse));
  }

  async #writeUse(text: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    const draft = join(this.#folder, `${randomUUID()}.tmp`);
    await writeDurably(draft, Buffer.from(text), 0o600);
    await rename(draft, join(this.#folder, useFileOf(text)));
    await syncFolder(this.#folder);
  }

  async #names(): Promise<readonly string[]> {
    return (await unlessMissing(readdir(this.#folder))) ?? [];
  }

  #fileOf(id: string | number): string {
    return join(this.#folder, `${id}.key`);
  }

  /** 0 if there is no key. */
  async #newest(): Promise<number> {
    const names = await this.#names();
    if (names.includes(DELETED)) throw this.#deleted();
    return names.reduce((most, name) => (KEY_FILE.test(name) ? Math.max(most, Number.parseInt(name, 10)) : most), 0);
  }

  async #ageMs(id: number): Promise<number> {
    return Date.now() - ((await unlessMissing(stat(this.#fileOf(id))))?.mtimeMs ?? Date.now());
  }

  async #existing(id: number): Promise<SubjectKey> {
    const key = await this.get(String(id));
    if (key === undefined) throw new CodecError('key-missing', `Expected the file ${this.#fileOf(id)}, but it has been removed`);
    return { id: String(id), key };
  }

  async #create(id: number): Promise<SubjectKey> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    const draft = join(this.#folder, `${randomUUID()}.tmp`);
    try {
      await writeDurably(draft, randomBytes(KEY_BYTES), 0o600);
      // Unlike a rename, a link does not replace the key of a process that was first.
      await link(draft, this.#fileOf(id));
    } catch (error) {
      // Another process may have created the key first, or a concurrent deletion may have removed the temporary file.
      if (codeOf(error) !== 'EEXIST' && !(await this.#isDeleted())) throw error;
    } finally {
      await rm(draft, { force: true });
    }
    if (await this.#isDeleted()) await rm(this.#fileOf(id), { force: true });
    await this.#sync();
    return this.#existing(id);
  }

  async #sync(): Promise<void> {
    await syncFolder(this.#folder);
    await syncFolder(dirname(this.#folder));
  }

  async #isDeleted(): Promise<boolean> {
    return (await unlessMissing(stat(join(this.#folder, DELETED)))) !== undefined;
  }

  async #expectUndeleted(): Promise<void> {
    if (await this.#isDeleted()) throw this.#deleted();
  }

  #deleted(): CodecError {
    const remedy = 'Its values cannot be read or written any more. Cancel the instance, or use a new subject';
    return new CodecError('key-deleted', `The keys of the subject '${this.#subject}' were deleted. ${remedy}`);
  }
}
