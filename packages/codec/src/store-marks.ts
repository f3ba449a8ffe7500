/**
 * Records which cluster uses the codec's stores: as a "mark" with the cluster's identity in the object store, and as a "use" beside each
 * encryption key. `millrace sweep` (which deletes unused objects) and `millrace erase` (which deletes keys) can then refuse to delete what
 * another cluster needs.
 */
import type { WrappableClient } from '@millrace/client';
import type { Settings } from './settings.ts';
import type { KeyStore, ObjectStore } from './stores.ts';
import { warnOfFailedMark } from './warning.ts';

/** Longest wait of a write for the identity of the cluster, in milliseconds. */
const IDENTITY_MS_MAX = 3_000;
/**
 * After this many milliseconds, a write fetches the identity and marks the store again. A restore changes the identity, and `sweep --adopt`
 * from another cluster removes the mark.
 */
const IDENTITY_KEPT_MS = 30_000;

/** Validates an identity, because it becomes a part of a file path or an S3 key. */
export function checkedIdentity(identity: string): string {
  if (!/^[\w-]{1,64}$/.test(identity)) throw new TypeError(`Expected the identity of a cluster, but got '${identity}'`);
  return identity;
}

/** The part of an identity that a restore keeps. */
export function founderOf(identity: string): string {
  return identity.replace(/-.*/, '');
}

/** The cluster of one client. */
class Cluster {
  readonly #client: WrappableClient;
  #identity: Promise<string | undefined> | undefined;
  #askedMs = 0;
  #marked: string | undefined;

  constructor(client: WrappableClient) {
    this.#client = client;
  }

  /**
   * The cluster's identity; undefined with Zeebe, which has none. Only the first request is awaited, later ones refresh in the background.
   */
  identity(): Promise<string | undefined> {
    if (this.#identity === undefined) this.#identity = this.#ask();
    else if (performance.now() - this.#askedMs > IDENTITY_KEPT_MS)
      void this.#ask().then((identity) => {
        if (identity !== undefined) this.#identity = Promise.resolve(identity);
      });
    return this.#identity;
  }

  async mark({ clusterMarks }: ObjectStore): Promise<void> {
    const identity = await this.identity();
    if (identity === undefined || identity === this.#marked) return;
    await clusterMarks?.add(identity);
    this.#marked = identity;
  }

  async #ask(): Promise<string | undefined> {
    this.#askedMs = performance.now();
    this.#marked = undefined;
    const quick = this.#client.with?.({ deadline: IDENTITY_MS_MAX, retry: false });
    return quick?.clusterIdentity?.().catch(() => undefined);
  }
}

/** Adds the recording of marks and uses to the settings with which a job or a client call is encoded. */
export class StoreMarks {
  readonly #settings: Settings;
  /** Keyed by the client's array of addresses, which the clients derived by `client.with()` share. */
  readonly #clusters = new WeakMap<object, Cluster>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  settingsFor(tenantId?: string, client?: WrappableClient): Settings {
    const { store, keys } = this.#settings;
    const cluster = client && this.#clusterOf(client);
    return {
      ...this.#settings,
      // A failed mark only warns, so a store whose access policy forbids marks still works. The next write tries again.
      markStore: store?.clusterMarks && cluster && (() => cluster.mark(store).catch(warnOfFailedMark)),
      keys: keys?.noteKeyUse ? this.#notingKeys(keys, (tenantId ?? client?.tenantId) || undefined, cluster) : keys,
    };
  }

  #clusterOf(client: WrappableClient): Cluster {
    const cluster = this.#clusters.get(client.addresses ?? client) ?? new Cluster(client);
    this.#clusters.set(client.addresses ?? client, cluster);
    return cluster;
  }

  #notingKeys(keys: KeyStore, tenantId: string | undefined, cluster: Cluster | undefined): KeyStore {
    const { subjectName } = this.#settings;
    return {
      async current(subject) {
        await keys.noteKeyUse?.(subject, { subjectName, tenantId, clusterIdentity: await cluster?.identity() });
        return keys.current(subject);
      },
      get: (subject, id) => keys.get(subject, id),
      rotate: (subject) => keys.rotate(subject),
      delete: (subject) => keys.delete(subject),
    };
  }
}
