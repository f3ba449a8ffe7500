/** Steps of a broker's start (`broker.ts` has their order) for its data folder and its replicas, and for work that needs the replicas. */
import { isProblem } from '../../core/protocol/problem.ts';
import { raiseAlone } from '../../shell/cluster/replicas/raise-level.ts';
import { BatchRunner } from '../../shell/gateway/service/batch-operations/batch-runner.ts';
import { engineVersion } from '../../shell/platform/version.ts';
import type { Assembly } from '../assembly.ts';
import { makeContentPrivate, openDataFolder } from '../data-folder.ts';
import { StartError } from '../start-error.ts';

/** Locks the data folder. */
export async function dataFolder(assembly: Assembly): Promise<void> {
  const { config, platform, log } = assembly.environment;
  const folder = await openDataFolder(platform, config, engineVersion);
  if (isProblem(folder)) throw new StartError(folder.problem);
  assembly.provide('folder', folder);
  assembly.onStop(() => folder.release());
  makeContentPrivate(platform.disk, folder.path, log);
}

/** Upgrades the data folder if needed; only later steps may write to it. The replicas are closed after all later steps have stopped. */
export async function storage(assembly: Assembly): Promise<void> {
  const [folder, member] = [assembly.get('folder'), assembly.get('member')];
  assembly.onStop(() => member.replicas.close());
  if (!folder.needsUpgrade) return;
  // The upgrade cannot be undone, so wait until the cluster accepts this broker. A refused folder must stay usable for the old release.
  await member.accepted();
  await folder.upgrade().catch((error: unknown) => {
    throw new StartError(`data folder ${folder.path} cannot be used: ${String(error)}`);
  });
}

/** Opens the replicas. The threads of the exporters start meanwhile. */
export async function replicas(assembly: Assembly): Promise<void> {
  const member = assembly.get('member');
  assembly.onStop(() => member.endRequests());
  const problems = await Promise.all([assembly.find('exporting')?.start(), member.openReplicas()]);
  const problem = problems.find((found) => found !== undefined);
  if (problem !== undefined) throw new StartError(problem.problem);
  await member.accepted();
}

/** A single broker raises its feature level (the formats that it may write) at its start. If that fails, it stays at the old level. */
export async function singleUpgrade(assembly: Assembly): Promise<void> {
  const { config, log } = assembly.environment;
  const { byId, featureLevel } = assembly.get('member').replicas;
  const first = config.clusterSize === 1 ? byId.get(1) : undefined;
  const failed = first && (await raiseAlone(first, featureLevel.build.levels.max));
  if (failed !== undefined) log.warn({}, `the feature level was not raised (${failed.problem}): run 'millrace admin finalize'`);
}

/** Runs batch operations, such as cancelling many instances, while this broker leads partition 1, which stores them. */
export function batchOperations(assembly: Assembly): void {
  const local = assembly.get('member').replicas;
  const runner = new BatchRunner({
    gateway: assembly.get('gateway').context,
    operations: () => local.leading(1)?.state().batchOperations,
    whenLoaded: (read) => local.leading(1)?.whenLoaded?.(read),
  });
  assembly.onStop(() => runner.stop());
}

/**
 * Transfers leadership at a planned stop. Steps stop in reverse order and this one is listed late, so clients are still served meanwhile.
 */
export function leaderHandOver(assembly: Assembly): void {
  assembly.onStop(() => assembly.get('member').replicas.handOver());
}
