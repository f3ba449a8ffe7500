/** Where an archive is kept: objects with keys, in a folder or in an object store. */

/** The archive cannot be used. The message names the cause and the remedy. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
}

/** The store has answered, and refuses this call. It may take one for another key. */
export class StoreRefusal extends ArchiveError {}

export interface StoredObject {
  readonly key: string;
  readonly bytes: number;
}

/**
 * Keys are ASCII, with `/` between their parts. An object has some megabytes at most, so large contents are stored in
 * parts. Calls reject with an {@link ArchiveError}.
 */
export interface ArchiveStore {
  /** The folder or URL, for messages. */
  readonly location: string;
  /** Whether requests cost money, and the writes to one key are limited, as in object stores. An idle cluster then uses it less often. */
  readonly isMetered?: boolean | undefined;
  /** Creates or replaces an object, and resolves when it is durable. Readers see all of it or nothing. */
  put(key: string, content: Uint8Array): Promise<void>;
  /**
   * Like {@link put}, but leaves an object that exists as it is. Read it to learn whose it is. Of simultaneous calls only one has an
   * effect, unless the store lacks conditional writes or hard links.
   */
  create(key: string, content: Uint8Array): Promise<void>;
  /** Resolves with undefined if there is no such object. */
  get(key: string): Promise<Uint8Array | undefined>;
  /** Lists the objects at any depth below `folder`, which ends with `/`, by key. `after`: only greater keys. */
  list(folder: string, after?: string): AsyncIterable<StoredObject>;
  /** Returns the sorted names of the folders directly below `folder`. Some of them may be empty. */
  folders(folder: string): Promise<readonly string[]>;
  /** Deletes the objects that exist. */
  delete(keys: readonly string[]): Promise<void>;
  /** Gives up the calls that are under way, where that is possible. */
  close(): void;
}
