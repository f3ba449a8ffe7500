/**
 * The interfaces of the payload codec's two stores. An object store holds large values that are kept out of the broker, and `sweep` is its
 * garbage collection. A key store holds the keys that encrypt ("seal") values, by subject: whose data it is, such as a customer.
 */

/** Keeps large values. An id has 32 hexadecimal digits, and is never used twice. */
export interface ObjectStore {
  /** Resolves when the object is durable. */
  put(id: string, content: Uint8Array): Promise<void>;
  /** Resolves with undefined if there is no such object. */
  get(id: string): Promise<Uint8Array | undefined>;
  /** Without it, `sweep` cannot tell that another cluster uses the store, too. */
  readonly clusterMarks?: ClusterMarks | undefined;
}

/** The identities of the clusters that use an object store. Each has 1 to 64 letters, digits, hyphens and underscores. */
export interface ClusterMarks {
  list(): Promise<readonly string[]>;
  /** It is safe to repeat, as is `remove`. */
  add(identity: string): Promise<void>;
  remove(identity: string): Promise<void>;
}

/** An object store that `sweep` can clean. */
export interface SweepableStore extends ObjectStore {
  /** Lists the objects of the codec, and nothing else that lies in the same place. */
  list(): AsyncIterable<ListedObject>;
  /** Does nothing if there is no such object. */
  delete(id: string): Promise<void>;
}

/** An object of a store. */
export interface ListedObject {
  readonly id: string;
  readonly bytes: number;
  /** Milliseconds since 1970. */
  readonly writtenAtMs: number;
}

/** An AES-256 key, and the id by which sealed values name it. */
export interface SubjectKey {
  /** 1 to 64 letters, digits, dots, hyphens and underscores. It is written beside each value. */
  readonly id: string;
  /** 32 random bytes. */
  readonly key: Uint8Array;
}

/** Where a subject's key has been used, so that `millrace erase` can refuse keys that others need. Unknown fields are absent. */
export interface KeyUse {
  /** The codec's option `subject`, such as `customerId`. */
  readonly subjectName?: string | undefined;
  readonly tenantId?: string | undefined;
  readonly clusterIdentity?: string | undefined;
}

/**
 * Keeps the keys of subjects. After `delete`, the other methods reject with a `CodecError` of the failure `key-deleted`. A subject
 * and an id can come from any variable, so do not put them into a path or a query as they are.
 */
export interface KeyStore {
  /** The newest key. It creates the first one; callers that race get the same. */
  current(subject: string): Promise<SubjectKey>;
  /** Resolves with undefined if there is no such key. */
  get(subject: string, id: string): Promise<Uint8Array | undefined>;
  /** Adds a key, which becomes the current one. Earlier keys still open their values. */
  rotate(subject: string): Promise<SubjectKey>;
  /** Destroys all keys of the subject for good, and resolves with their number. It is safe to repeat. */
  delete(subject: string): Promise<number>;
  /** If it exists, the codec calls it before each `current`. It keeps each distinct use until the subject is deleted. */
  noteKeyUse?(subject: string, use: KeyUse): Promise<void>;
  /** The recorded uses. An empty object among them means that the list is incomplete. */
  keyUses?(subject: string): Promise<readonly KeyUse[]>;
}
