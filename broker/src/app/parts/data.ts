/** The parts of a broker that keep data: its folder and its replicas. */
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

/** Later parts may write to the data folder. The replicas are closed when all of those have stopped. */
export async function storage(assembly: Assembly): Promise<void> {
  const [folder, member] = [assembly.get('folder'), assembly.get('member')];
  assembly.onStop(() => member.replicas.close());
  if (!folder.needsUpgrade) return;
  // Opening the data migrates it. A folder that the cluster refuses must stay usable for the release that wrote it.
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

/** A single broker raises its feature level when it starts. If that fails, it works at the level that it has. */
export async function singleUpgrade(assembly: Assembly): Promise<void> {
  const { config, log } = assembly.environment;
  const { byId, featureLevel } = assembly.get('member').replicas;
  const first = config.clusterSize === 1 ? byId.get(1) : undefined;
  const failed = first && (await raiseAlone(first, featureLevel.build.levels.max));
  if (failed !== undefined) log.warn({}, `the feature level was not raised (${failed.problem}): run 'millrace admin finalize'`);
}

/** Works on batch operations while this broker leads the deployment partition. */
export function batchOperations(assembly: Assembly): void {
  const local = assembly.get('member').replicas;
  const runner = new BatchRunner({
    gateway: assembly.get('gateway').context,
    operations: () => local.leading(1)?.state().batchOperations,
    whenLoaded: (read) => local.leading(1)?.whenLoaded?.(read),
  });
  assembly.onStop(() => runner.stop());
}

/** Last in the list, so that a planned stop gives the lead away while clients are still served. */
export function leaderHandOver(assembly: Assembly): void {
  assembly.onStop(() => assembly.get('member').replicas.handOver());
}
