/**
 * Fencing: stops a broker for good when a promoted standby or a restored copy has replaced its cluster, so that the two never run side by
 * side. The broker learns of it from the archive (the continuous backup), or from the other clusters of its fleet. It marks its data folder
 * as superseded, so that it cannot start again.
 */

import { PromotionWatch } from '../../shell/downstream/standby/promotion-watch.ts';
import { until } from '../../shell/platform/timers.ts';
import type { Assembly } from '../assembly.ts';
import { supersededProblem } from '../data-folder.ts';
import { StartError } from '../start-error.ts';

/** Longest wait of the start for the archive, in milliseconds. */
const ARCHIVE_MS_MAX = 2_000;

const HANDED_OVER =
  "the cluster has handed over to its standby, and this broker stops for good: make this site the standby with 'millrace restore --follow'";

/** Checks the archive at the start, and keeps watching it. It runs before the replicas open, so that a replaced broker gives out no job. */
export async function fence(assembly: Assembly): Promise<void> {
  const { platform, log, onSuperseded } = assembly.environment;
  const [folder, archiver, { replicas }] = [assembly.get('folder'), assembly.find('archiver'), assembly.get('member')];
  const { problem } = supersededProblem(folder.path);
  let marked: Promise<void> | undefined;
  const stop = async (isPlanned: boolean): Promise<void> => {
    await marked;
    await until(platform.timers, () => assembly.phase !== 'starting', Number.POSITIVE_INFINITY);
    if (assembly.phase === 'stopping') return;
    // The fleet may report a planned promotion before the archive does. It shows in a replica that is quiescent: closed to commands.
    if (isPlanned || [...replicas.byId.values()].some((replica) => replica.state().timeline.isQuiescent)) log.info({}, HANDED_OVER);
    else log.error({}, problem);
    await assembly.stop().finally(onSuperseded);
  };
  const superseded = (isPlanned = false): void => {
    if (marked !== undefined) return;
    const report = (error: unknown): void => log.error({}, `the broker cannot stop cleanly: ${String(error)}`);
    marked = folder.setSuperseded().catch(report);
    stop(isPlanned).catch(report);
  };
  assembly.get('fleetLink').onSuperseded = superseded;
  if (archiver === undefined) return;
  const { timers } = platform;
  const timeline = (): string | undefined => folder.provenance.identity;
  const watch = new PromotionWatch({ timers, log, archiver, replicas, promotedFrom: folder.promotedFrom, timeline, superseded });
  assembly.onStop(() => watch.close());
  await Promise.race([watch.looked, new Promise<void>((resolve) => assembly.onStop(timers.schedule(ARCHIVE_MS_MAX, resolve)))]);
  if (watch.damage !== undefined) throw new StartError(watch.damage);
  if (marked === undefined) return;
  await marked;
  throw new StartError(problem);
}

/**
 * Asks the other clusters too, because the archive may be unreachable. It runs before the client ports open, because a proxy with an
 * outdated list of clusters would send work at once.
 */
export async function fleetFence(assembly: Assembly): Promise<void> {
  if (assembly.find('archiver') === undefined || !(await assembly.get('fleetLink').isReplaced())) return;
  const folder = assembly.get('folder');
  await folder.setSuperseded();
  throw new StartError(supersededProblem(folder.path).problem);
}
