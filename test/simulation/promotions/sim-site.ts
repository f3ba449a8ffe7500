/** Gives a simulated broker an archive and a fence, and lets it begin as a standby. */
import type { Assembly, Part } from '../../../broker/src/app/assembly.ts';
import { ARCHIVE_DEFAULTS } from '../../../broker/src/app/config/options/archive.ts';
import { partitionFolder, supersededProblem } from '../../../broker/src/app/data-folder.ts';
import { useArchiver } from '../../../broker/src/app/parts/archive.ts';
import { replicas } from '../../../broker/src/app/parts/data.ts';
import { fence, fleetFence } from '../../../broker/src/app/parts/fence.ts';
import { fleetLink } from '../../../broker/src/app/parts/fleet.ts';
import { markPromoted } from '../../../broker/src/app/restore/standby-folder.ts';
import { compressAtOnce, SimArchiveStore } from '../../../broker/src/shell/downstream/archive/testing/sim-store.ts';
import { Archiver } from '../../../broker/src/shell/downstream/archive/writing/archiver.ts';
import type { ArchiverParts } from '../../../broker/src/shell/downstream/archive/writing/archiver-parts.ts';
import { Standby } from '../../../broker/src/shell/downstream/standby/standby.ts';
import type { Promoted } from '../../../broker/src/shell/downstream/standby/standby-parts.ts';
import type { OpenStore } from '../../../broker/src/shell/partition/replica/state/log-and-state.ts';
import type { SimProcess } from '../fleet/sim-process.ts';

/** Longest call to a store, in milliseconds. */
const STORE_MS_MAX = 10;

type Objects = Map<string, Uint8Array>;

export class SimSite {
  readonly process: SimProcess;
  reachesArchive = true;
  /** Whether the archive is an object store, and not a folder. It counts at a start. */
  isMetered = true;
  /** Is told of each call to the archive. */
  onCall: (call: string, key: string) => void = () => undefined;
  /** Whether it has stopped for good, or has refused to start. */
  isFenced = false;
  /** Of its newest start. */
  standby: Standby | undefined;
  promoted: Promoted | undefined;
  readonly #archive: Objects;
  readonly #local: Objects = new Map();

  constructor(process: SimProcess, archive: Objects, role: 'broker' | 'standby') {
    this.process = process;
    this.#archive = archive;
    process.changeParts = (usual, openStore) => [
      (assembly) => (role === 'standby' ? this.#follow(assembly, openStore) : undefined),
      (assembly) => assembly.onStop(() => assembly === process.assembly && this.#fenced()),
      ...usual
        .flatMap((part) => (part === fleetLink ? [this.#archiver, part, fence] : part === replicas ? [part, fleetFence] : part))
        .map((part) => this.#unlessFenced(part)),
    ];
  }

  /** Each call takes time, so those of a dead process have no effect. */
  #store({ environment: { platform } }: Assembly, objects: Objects): SimArchiveStore {
    const store = new SimArchiveStore(platform.timers, objects);
    const isArchive = objects === this.#archive;
    store.isMetered = isArchive && this.isMetered;
    store.fault = (call, key) => {
      if (isArchive) this.onCall(call, key);
      return !isArchive || this.reachesArchive ? { delayMs: platform.random.integer(STORE_MS_MAX) } : 'refused';
    };
    return store;
  }

  readonly #archiver: Part = (assembly) => useArchiver(assembly, new Archiver(this.archiverParts(assembly)));

  /** A planted bug replaces it. */
  archiverParts(assembly: Assembly): ArchiverParts {
    const { config, platform, log } = assembly.environment;
    const cluster = { clusterId: config.clusterId, firstPartitionCount: config.partitions, build: 'simulated' };
    const archive = { store: this.#store(assembly, this.#archive), settings: ARCHIVE_DEFAULTS, compress: compressAtOnce };
    return { platform, log, ...cluster, ...archive, identity: () => assembly.get('folder').provenance.identity };
  }

  async #follow(assembly: Assembly, openStore: OpenStore): Promise<void> {
    const { config, platform, log } = assembly.environment;
    if (platform.disk.fileSize(`${config.dataDir}/broker.json`) !== null) return;
    platform.disk.makeDirectory(config.dataDir);
    this.standby = new Standby({
      ...{ platform, log, openStore, history: undefined },
      archive: this.#store(assembly, this.#archive),
      local: this.#store(assembly, this.#local),
      partitionFolder: (id) => partitionFolder(config.dataDir, id),
      publish: (promoted) => markPromoted(platform, config.dataDir, (this.promoted = promoted)),
    });
    await this.standby.ended;
  }

  #unlessFenced(part: Part): Part {
    return async (assembly) => {
      try {
        await part(assembly);
      } catch (error) {
        if (
          assembly === this.process.assembly &&
          (error as Error).message === supersededProblem(assembly.environment.config.dataDir).problem
        )
          this.#fenced();
        throw error;
      }
    };
  }

  #fenced(): void {
    this.isFenced = true;
    this.process.kill();
  }
}
