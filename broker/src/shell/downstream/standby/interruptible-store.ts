/** An archive whose callers can be released. A store at a lost site may never answer, and a promotion or a stop must not wait for it. */
import { ArchiveError, type ArchiveStore, type StoredObject } from '../archive/stores/archive-store.ts';

export class InterruptibleStore implements ArchiveStore {
  readonly location: string;
  readonly isMetered: boolean | undefined;
  readonly #store: ArchiveStore;
  readonly #waiting = new Set<() => void>();
  #isInterrupted = false;

  constructor(store: ArchiveStore) {
    this.location = store.location;
    this.isMetered = store.isMetered;
    this.#store = store;
  }

  /** Open calls reject, and so do new ones until {@link resume}. */
  interrupt(): void {
    this.#isInterrupted = true;
    for (const release of this.#waiting) release();
  }

  resume(): void {
    this.#isInterrupted = false;
  }

  put: ArchiveStore['put'] = (key, content) => this.#call(() => this.#store.put(key, content));
  create: ArchiveStore['create'] = (key, content) => this.#call(() => this.#store.create(key, content));
  get: ArchiveStore['get'] = (key) => this.#call(() => this.#store.get(key));
  folders: ArchiveStore['folders'] = (folder) => this.#call(() => this.#store.folders(folder));
  delete: ArchiveStore['delete'] = (keys) => this.#call(() => this.#store.delete(keys));

  list(folder: string, after?: string): AsyncIterable<StoredObject> {
    const objects = this.#store.list(folder, after)[Symbol.asyncIterator]();
    return { [Symbol.asyncIterator]: () => ({ next: () => this.#call(() => objects.next()) }) };
  }

  close(): void {
    this.interrupt();
    this.#store.close();
  }

  #call<T>(run: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const release = (): void => reject(new ArchiveError(`the standby has stopped waiting for the archive ${this.location}`));
      if (this.#isInterrupted) return release();
      this.#waiting.add(release);
      void run()
        .then(resolve, reject)
        .finally(() => this.#waiting.delete(release));
    });
  }
}
