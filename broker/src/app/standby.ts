/**
 * Starts a standby: a process that keeps a copy of a cluster current from its backup archive, and can be promoted to replace the cluster.
 * It has the settings of the broker that it then becomes, and opens only the management port.
 */
import { join } from 'node:path';
import { servePages } from '../shell/api/management/management.ts';
import { standbyPages } from '../shell/api/management/standby-pages.ts';
import { FolderStore } from '../shell/downstream/archive/stores/folder-store.ts';
import { openArchiveStore } from '../shell/downstream/archive/stores/open-store.ts';
import { Standby } from '../shell/downstream/standby/standby.ts';
import { openRocksStore } from '../shell/partition/store/rocksdb-store.ts';
import type { Logger } from '../shell/platform/logger.ts';
import type { Assembly } from './assembly.ts';
import { assemble } from './broker.ts';
import type { Config } from './config/config.ts';
import { siteFlagsOf } from './config/site-flags.ts';
import { historyFolder, partitionFolder, STANDBY } from './data-folder.ts';
import { openManagementPort, processView } from './parts/ports.ts';
import { access, exposureChecks, securityFiles } from './parts/security.ts';
import { claimStandbyFolder, markPromoted } from './restore/standby-folder.ts';
import { syncFolders } from './restore/work-folder.ts';
import { SettingError, StartError } from './start-error.ts';

export interface RunningStandby {
  readonly standby: Standby;
  readonly managementAddress: string;
  /** Releases the port and the data folder. It must also be called after a promotion. */
  stop(): Promise<void>;
}

/** Resolves when the management port is open, also while the archive is down. Rejects with a {@link StartError}. */
export async function startStandby(config: Config, log: Logger, timeline?: string): Promise<RunningStandby> {
  const follower = (assembly: Assembly): Promise<void> => follow(assembly, timeline);
  const assembly = await assemble([access, exposureChecks, follower, managementPort, securityFiles], config, { log });
  return { standby: assembly.get('standby'), managementAddress: assembly.get('management').address, stop: () => assembly.stop() };
}

async function follow(assembly: Assembly, timeline: string | undefined): Promise<void> {
  const { config, platform, log } = assembly.environment;
  const { archive, dataDir, keep } = config;
  if (archive === undefined) throw new SettingError('--archive is missing: name the archive of the cluster that the standby follows');
  if (config.nodeId !== 0 || config.processes > 1)
    throw new SettingError(
      "a standby is one process, and becomes broker 0: leave out --node-id and --processes, and start further brokers with 'millrace broker'",
    );
  const lock = await claimStandbyFolder(dataDir, archive, log).catch((error: Error) => {
    throw new StartError(error.message);
  });
  assembly.onStop(() => lock.release());
  const standby = new Standby({
    platform,
    log,
    timeline,
    flags: siteFlagsOf(config),
    archive: await openArchiveStore(archive),
    local: new FolderStore(join(dataDir, STANDBY)),
    openStore: openRocksStore,
    partitionFolder: (id) => partitionFolder(dataDir, id),
    history: config.readModel === 'sqlite' ? { folder: historyFolder(dataDir), keep } : undefined,
    async publish(promoted) {
      for (const folder of ['partitions', ...(config.readModel === 'sqlite' ? ['exporters'] : [])])
        await syncFolders(join(dataDir, folder));
      await markPromoted(platform, dataDir, promoted);
    },
  });
  assembly.provide('standby', standby);
  assembly.onStop(() => standby.close());
  assembly.reportHealth(() => {
    const { state, problem } = standby.status();
    return [
      // A load balancer in front of both sites must not send clients here.
      { name: 'gateway', healthy: false, reason: 'a standby serves no clients' },
      { name: 'standby', healthy: state !== 'loading' && problem === '', reason: problem || `is ${state}` },
    ];
  });
}

function managementPort(assembly: Assembly): Promise<void> {
  const view = { ...processView(assembly), standby: assembly.get('standby'), gateway: () => undefined, started: () => true };
  return openManagementPort(assembly, (options) => servePages(standbyPages, { ...options, view }));
}
