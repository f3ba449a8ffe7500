/** An archive in memory, which can be down, slow, or lose the answer to a write. */
import { brotliCompressSync, constants } from 'node:zlib';
import type { Timers } from '../../../platform/timers.ts';
import type { Compress } from '../format/objects.ts';
import { ArchiveError, type ArchiveStore, type StoredObject, StoreRefusal } from '../stores/archive-store.ts';

/** What happens to a call. `lostAnswer`: it has its effect, and fails. */
export type StoreFault = 'refused' | 'lostAnswer' | { readonly delayMs: number } | undefined;

/** For virtual time, which does not wait for another thread. */
export const compressAtOnce: Compress = async (content) => brotliCompressSync(content, { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } });

export class SimArchiveStore implements ArchiveStore {
  readonly location = 'simulated';
  isMetered = false;
  readonly objects: Map<string, Uint8Array>;
  /** Decides about each call. */
  fault: (call: 'put' | 'get' | 'list' | 'delete', key: string) => StoreFault = () => undefined;
  readonly #timers: Timers | undefined;

  /** `timers` are needed for delays. Several machines can share the `objects`. */
  constructor(timers?: Timers, objects = new Map<string, Uint8Array>()) {
    this.objects = objects;
    this.#timers = timers;
  }

  async put(key: string, content: Uint8Array): Promise<void> {
    await this.#call('put', key, () => this.objects.set(key, Uint8Array.from(content)));
  }

  async create(key: string, content: Uint8Array): Promise<void> {
    await this.#call('put', key, () => this.objects.has(key) || this.objects.set(key, Uint8Array.from(content)));
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#call('get', key, () => this.objects.get(key));
  }

  async *list(folder: string, after = ''): AsyncIterable<StoredObject> {
    yield* await this.#call('list', folder, () => this.#below(folder).filter(({ key }) => key > after));
  }

  folders(folder: string): Promise<readonly string[]> {
    return this.#call('list', folder, () => {
      const paths = this.#below(folder).map(({ key }) => key.slice(folder.length).split('/'));
      return [...new Set(paths.filter((path) => path.length > 1).map(([name = '']) => name))];
    });
  }

  async delete(keys: readonly string[]): Promise<void> {
    for (const key of keys) await this.#call('delete', key, () => this.objects.delete(key));
  }

  close(): void {}

  #below(folder: string): StoredObject[] {
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(folder)).sort();
    return keys.map((key) => ({ key, bytes: this.objects.get(key)?.length ?? 0 }));
  }

  async #call<T>(call: Parameters<SimArchiveStore['fault']>[0], key: string, run: () => T): Promise<T> {
    const fault = this.fault(call, key);
    if (fault === 'refused') throw new StoreRefusal(`the simulated store refuses to ${call} ${key}`);
    if (typeof fault === 'object') await new Promise<void>((resolve) => void this.#timers?.schedule(fault.delayMs, resolve));
    const result = run();
    if (fault === 'lostAnswer') throw new ArchiveError(`the answer of the simulated store to ${call} ${key} is lost`);
    return result;
  }
}
