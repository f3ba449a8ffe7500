/**
 * Start-up steps for the archive, which is the continuous backup. They open this broker's archiver, and a cluster-wide view that queries
 * the archivers of all brokers.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { ClusterArchive } from '../../shell/downstream/archive/cluster-archive.ts';
import { isRestored } from '../../shell/downstream/archive/format/timelines.ts';
import { isUrl } from '../../shell/downstream/archive/stores/s3-address.ts';
import type { Archiver } from '../../shell/downstream/archive/writing/archiver.ts';
import { historySnapshot } from '../../shell/downstream/read-model/copy/history-snapshot.ts';
import { engineVersion } from '../../shell/platform/version.ts';
import type { Assembly } from '../assembly.ts';
import { ARCHIVE_DEFAULTS } from '../config/options/archive.ts';
import { siteFlagsOf } from '../config/site-flags.ts';

/** A shorter retention causes a warning: `6m` is six minutes, but was probably meant as months. */
const USUAL_KEEP_MS_MIN = 3_600_000;

/** Opens the archiver if `--archive` is set. A gateway has no replicas, so it gets only the view. The start does not wait for the store. */
export async function archive(assembly: Assembly): Promise<void> {
  const { archive: location } = assembly.environment.config;
  const member = assembly.get('member');
  if (location === undefined && member.nodeId !== undefined && isRestored(assembly.get('folder').provenance.identity ?? ''))
    assembly.environment.log.warn({}, 'this cluster was restored, and no backups are taken: add --archive, unless it is a rehearsal');
  useArchiver(assembly, location === undefined || member.nodeId === undefined ? undefined : await openArchiver(assembly, location));
}

/** Connects an open archiver to the replicas, and provides the cluster-wide view. Simulations pass an archiver of their own. */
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

/**
 * At a stop, archives the newest records while this broker still leads, because there may be no next leader if all brokers stop. Steps stop
 * in reverse order, so this one is listed after `leaderHandOver`.
 */
export function lastLogChunks(assembly: Assembly): void {
  assembly.onStop(() => assembly.find('archiver')?.flush());
}

/** A folder that does not exist yet will be on the device of its parent. */
function deviceOf(path: string): number | undefined {
  if (existsSync(path)) return statSync(path).dev;
  return dirname(path) === path ? undefined : deviceOf(dirname(path));
}

async function openArchiver(assembly: Assembly, location: string): Promise<Archiver> {
  const { config, platform, log } = assembly.environment;
  const [{ Archiver: Own }, { openArchiveStore }, { compressInPool }] = await Promise.all([
    import('../../shell/downstream/archive/writing/archiver.ts'),
    import('../../shell/downstream/archive/stores/open-store.ts'),
    import('../../shell/downstream/archive/format/objects.ts'),
  ]);
  if (!isUrl(location) && deviceOf(resolve(location)) === deviceOf(resolve(config.dataDir)))
    log.warn(
      { archive: location },
      'the archive is on the same disk as the data folder, and would be lost with it: mount its volume, or choose another disk or S3',
    );
  const [folder, { copies }] = [assembly.get('folder'), assembly.get('exporting')];
  for (const [flag, keepMs] of Object.entries({ 'keep-log': config.archiveKeepLog, 'keep-bases': config.archiveKeepBases }))
    if (keepMs !== undefined && keepMs < USUAL_KEEP_MS_MIN)
      log.warn(
        { keepMs },
        `--archive-${flag} is less than an hour, and older backups are deleted: m means minutes, so write months as days`,
      );
  return new Own({
    platform,
    log,
    store: await openArchiveStore(location, (warning) => log.warn({}, warning)),
    settings: {
      baseIntervalMs: config.archiveBaseInterval ?? ARCHIVE_DEFAULTS.baseIntervalMs,
      keepLogMs: config.archiveKeepLog ?? ARCHIVE_DEFAULTS.keepLogMs,
      keepBasesMs: config.archiveKeepBases ?? ARCHIVE_DEFAULTS.keepBasesMs,
      backlogBytesMax: config.archiveBacklog,
    },
    compress: compressInPool,
    clusterId: config.clusterId,
    firstPartitionCount: config.partitions,
    build: engineVersion,
    flags: siteFlagsOf(config),
    identity: () => folder.provenance.identity,
    history: copies && ((partitionId) => historySnapshot(copies, 'archive', partitionId)),
  });
}
