/** The archive that all sites share, with its faults. It checks each deletion against the time that has really passed. */
import type { ArchiveStore } from '../../../broker/src/shell/downstream/archive/stores/archive-store.ts';
import { SimArchiveStore } from '../../../broker/src/shell/downstream/archive/testing/sim-store.ts';
import type { ArchiveSettings } from '../../../broker/src/shell/downstream/archive/writing/archiver-parts.ts';
import { createSimTimers } from '../../../broker/src/shell/platform/simulated/sim-timers.ts';
import type { World } from '../world/world.ts';

/** Longest call of the store, in milliseconds. */
const DELAY_MS_MAX = 700;
/** Chunks of the log and manifests of bases: what a restore begins with. */
const BACKUP_KEY = /\/(log|manifests)\//;

export interface ArchiveKnobs {
  /** Share of the calls of the store that fail or are slow. */
  readonly storeFaultShare: number;
  /** While faults are active, the store takes no object whose key matches. */
  readonly refusedKeys?: RegExp;
  /** An object store, and not a folder. */
  readonly isMetered: boolean;
  readonly settings: ArchiveSettings;
}

/** A broker's process, as the archive sees it. */
interface Writer {
  readonly site: object;
  isAlive(): boolean;
  isPaused(): boolean;
  isMounted(): boolean;
}

export class SimArchive {
  readonly settings: ArchiveSettings;
  /** The location that brokers get at their start, and that the operator reads. */
  store: SimArchiveStore;
  /** The keys that each site has written. */
  readonly written = new Map<object, string[]>();
  readonly #world: World;
  readonly #knobs: ArchiveKnobs;
  readonly #hasFaults: () => boolean;
  readonly #writtenMs = new Map<string, number>();

  constructor(world: World, knobs: ArchiveKnobs, hasFaults: () => boolean) {
    this.#world = world;
    this.#knobs = knobs;
    this.#hasFaults = hasFaults;
    this.settings = knobs.settings;
    this.store = this.newStore();
  }

  newStore(): SimArchiveStore {
    const { random, cluster } = this.#world;
    const store = new SimArchiveStore(createSimTimers(cluster.scheduler));
    store.isMetered = this.#knobs.isMetered;
    store.fault = (call, key) => {
      if (call === 'put' && this.#hasFaults() && this.#knobs.refusedKeys?.test(key) === true) return 'refused';
      if (!this.#hasFaults() || random.fraction() >= this.#knobs.storeFaultShare) return undefined;
      return this.#world.anyOf(['refused', 'lostAnswer', { delayMs: random.integer(DELAY_MS_MAX) }] as const);
    };
    return store;
  }

  /** The promises of a killed process go on, but must not reach the store. */
  storeOf(writer: Writer): ArchiveStore {
    const [shared, local] = [this.store, this.newStore()];
    const store = (): SimArchiveStore => (writer.isMounted() ? shared : local);
    const never = new Promise<never>(() => undefined);
    return {
      location: shared.location,
      isMetered: shared.isMetered,
      put: (key, content) => {
        if (!writer.isAlive()) return never;
        if (!this.#writtenMs.has(key)) this.#writtenMs.set(key, this.#world.nowMs);
        this.written.get(writer.site)?.push(key);
        return store().put(key, content);
      },
      delete: (keys) => {
        if (!writer.isAlive()) return never;
        for (const key of keys) if (BACKUP_KEY.test(key) && store().objects.has(key)) this.#checkDeletion(key, writer);
        return store().delete(keys);
      },
      create: (key, content) => (writer.isAlive() ? store().create(key, content) : never),
      get: (key) => (writer.isAlive() ? store().get(key) : never),
      list: (folder, after) => store().list(folder, after),
      folders: (folder) => store().folders(folder),
      close: () => undefined,
    };
  }

  #checkDeletion(key: string, writer: Writer): void {
    const ageMs = this.#world.nowMs - (this.#writtenMs.get(key) ?? 0);
    this.#world.mark('deletions');
    if (writer.isPaused()) this.#world.fail(new Error(`deleted before the resume: ${key}`));
    else if (ageMs < this.settings.keepLogMs) this.#world.fail(new Error(`deleted early: ${key} is ${ageMs} ms old`));
  }
}
