/** The part that stops a broker for good when another timeline has replaced its own. */

import { PromotionWatch } from '../../shell/downstream/standby/promotion-watch.ts';
import { until } from '../../shell/platform/timers.ts';
import type { Assembly } from '../assembly.ts';
import { supersededProblem } from '../data-folder.ts';
import { StartError } from '../start-error.ts';

/** Longest wait of the start for the archive, in milliseconds. */
const ARCHIVE_MS_MAX = 2_000;

const HANDED_OVER =
  "the cluster has handed over to its standby, and this broker stops for good: make this site the standby with 'millrace restore --follow'";

/** It comes before the replicas, so that a site that returns gives out no job. */
export async function fence(assembly: Assembly): Promise<void> {
  const { platform, log, onSuperseded } = assembly.environment;
  const [folder, archiver, { replicas }] = [assembly.get('folder'), assembly.find('archiver'), assembly.get('member')];
  const { problem } = supersededProblem(folder.path);
  let marked: Promise<void> | undefined;
  const stop = async (isPlanned: boolean): Promise<void> => {
    await marked;
    await until(platform.timers, () => assembly.phase !== 'starting', Number.POSITIVE_INFINITY);
    if (assembly.phase === 'stopping') return;
    // The fleet's list may tell of a planned promotion before the archive does.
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

/** The archive may be out of reach. This comes before the ports, because a proxy with an old list would send work at once. */
export async function fleetFence(assembly: Assembly): Promise<void> {
  if (assembly.find('archiver') === undefined || !(await assembly.get('fleetLink').isReplaced())) return;
  const folder = assembly.get('folder');
  await folder.setSuperseded();
  throw new StartError(supersededProblem(folder.path).problem);
}
