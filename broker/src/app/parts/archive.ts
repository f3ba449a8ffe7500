/** The parts that write the archive, and ask the other brokers about theirs. */
import { resolve, sep } from 'node:path';
import { ClusterArchive } from '../../shell/downstream/archive/cluster-archive.ts';
import { isUrl } from '../../shell/downstream/archive/stores/s3-address.ts';
import type { Archiver } from '../../shell/downstream/archive/writing/archiver.ts';
import { historySnapshot } from '../../shell/downstream/read-model/copy/history-snapshot.ts';
import { engineVersion } from '../../shell/platform/version.ts';
import type { Assembly } from '../assembly.ts';
import { ARCHIVE_DEFAULTS } from '../config/options/archive.ts';

/** A gateway has no replicas, and only asks the brokers. The start does not wait for the store. */
export async function archive(assembly: Assembly): Promise<void> {
  const { archive: location } = assembly.environment.config;
  const member = assembly.get('member');
  useArchiver(assembly, location === undefined || member.nodeId === undefined ? undefined : await openArchiver(assembly, location));
}

/** The same with an archiver that is open. Simulations bring their own. */
export function useArchiver(assembly: Assembly, own: Archiver | undefined): void {
  const member = assembly.get('member');
  if (own !== undefined) {
    member.replicas.observe(own);
    assembly.provide('archiver', own);
    assembly.onStop(() => own.flush().finally(() => own.close()));
  }
  const others = (): readonly number[] => member.otherBrokers().flatMap(({ nodeId, alive }) => (alive ? [nodeId] : []));
  const nodeIds = (): readonly number[] => (member.nodeId === undefined ? others() : [member.nodeId, ...others()]);
  assembly.provide(
    'archive',
    new ClusterArchive({
      timers: assembly.environment.platform.timers,
      requests: member.requests,
      own,
      nodeIds,
      partitionCount: () => member.usable.all.length,
    }),
  );
  if (own?.store.isMetered === true) assembly.onStop(assembly.get('archive').watchActivity(own.activity));
}

/** Comes after the hand-over in the list, so that it runs before it: when all brokers stop, no next leader may follow. */
export function lastLogChunks(assembly: Assembly): void {
  assembly.onStop(() => assembly.find('archiver')?.flush());
}

async function openArchiver(assembly: Assembly, location: string): Promise<Archiver> {
  const { config, platform, log } = assembly.environment;
  const [{ Archiver: Own }, { openArchiveStore }, { compressInPool }] = await Promise.all([
    import('../../shell/downstream/archive/writing/archiver.ts'),
    import('../../shell/downstream/archive/stores/open-store.ts'),
    import('../../shell/downstream/archive/format/objects.ts'),
  ]);
  if (`${resolve(location)}${sep}`.startsWith(`${resolve(config.dataDir)}${sep}`) && !isUrl(location))
    log.warn({ archive: location }, 'the archive is inside the data folder, and would be lost with it: choose another disk, or S3');
  const [folder, { copies }] = [assembly.get('folder'), assembly.get('exporting')];
  return new Own({
    platform,
    log,
    store: await openArchiveStore(location),
    settings: {
      baseIntervalMs: config.archiveBaseInterval ?? ARCHIVE_DEFAULTS.baseIntervalMs,
      keepLogMs: config.archiveKeepLog ?? ARCHIVE_DEFAULTS.keepLogMs,
      keepBasesMs: config.archiveKeepBases ?? ARCHIVE_DEFAULTS.keepBasesMs,
      backlogBytesMax: config.archiveBacklog ?? ARCHIVE_DEFAULTS.backlogBytesMax,
    },
    compress: compressInPool,
    clusterId: config.clusterId,
    firstPartitionCount: config.partitions,
    build: engineVersion,
    identity: () => folder.provenance.identity,
    history: copies && ((partitionId) => historySnapshot(copies, 'archive', partitionId)),
  });
}
