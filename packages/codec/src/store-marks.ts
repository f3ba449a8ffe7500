/** Tells the stores for whom they are written, so that `sweep` and `erase` can refuse those of others. */
import type { WrappableClient } from '@millrace/client';
import type { Settings } from './settings.ts';
import type { KeyStore, ObjectStore } from './stores.ts';
import { warnOfFailedMark } from './warning.ts';

/** Longest wait of a write for the identity of the cluster, in milliseconds. */
const IDENTITY_MS_MAX = 3_000;
/** A write after this time asks and marks again: a restore changes the identity, and an adoption removes the mark. In milliseconds. */
const IDENTITY_KEPT_MS = 30_000;

/** An identity becomes a part of a path. */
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

  /** Undefined with Zeebe. Only the first answer is awaited. */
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

/** Gives the sessions of one codec stores that mark themselves as they are written. */
export class StoreMarks {
  readonly #settings: Settings;
  /** By the addresses, which all clients of `with` share. */
  readonly #clusters = new WeakMap<object, Cluster>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  settingsFor(tenantId?: string, client?: WrappableClient): Settings {
    const { store, keys } = this.#settings;
    const cluster = client && this.#clusterOf(client);
    return {
      ...this.#settings,
      // A store whose policy allows only objects still works, and the next write tries again.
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
