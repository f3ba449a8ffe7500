/** Ends a rolling upgrade: raises the feature level, which allows new records and formats, when all members are present and support it. */
import type { FinalizeUpgradeRequest, FinalizeUpgradeResponse } from '@millrace/proto/v1/admin';
import { rangeText } from '../../../../core/protocol/levels.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { raiseLevelCommand } from '../../../cluster/replicas/raise-level.ts';
import type { MemberBuild } from '../../../cluster/upgrade/feature-level.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { type Requester, submitCommand } from '../context/submit.ts';
import { submitAll } from '../dispatch/command-batch.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

const steps = { name: 'FinalizeUpgrade', prepare: raiseLevelCommand, respond: (): object => ({}) };
const raise: CommandRpc<number, object> = { ...steps, operation: operations.finalizeUpgrade };
const confirm: CommandRpc<number, object> = { ...steps, operation: { ...operations.finalizeUpgrade, routing: 'all' } };

/** A repeat does no harm. FAILED_PRECONDITION names the members that are missing or too old. */
export async function finalizeUpgrade(
  { level: asked, dryRun }: FinalizeUpgradeRequest,
  context: GatewayContext,
  requester: Requester,
): Promise<FinalizeUpgradeResponse | Refusal> {
  const { cluster } = context;
  const { upgrade } = cluster;
  if (upgrade === undefined) return refuse(status.UNIMPLEMENTED, 'this gateway knows no feature level');
  const brokers = await cluster.askBrokers();
  const [previousLevel, builds] = [upgrade.level, upgrade.builds()];
  const level = asked === 0 ? Math.max(...builds.map(({ levelMax }) => levelMax)) : asked;
  if (level < previousLevel)
    return refuse(status.INVALID_ARGUMENT, `the cluster is at feature level ${previousLevel}, and a level cannot be lowered to ${level}`);
  if (level > previousLevel) {
    const present = new Set(builds.flatMap(({ member, alive }) => (alive ? member : [])));
    // A silent broker may have been rolled back since it told its build.
    const missing = brokers.filter(({ nodeId, isSilent }) => isSilent === true || !present.has(String(nodeId))).map(({ nodeId }) => nodeId);
    const problem = missingProblem(missing, cluster.clusterSize - brokers.length) ?? buildProblem(builds, level);
    if (problem !== undefined) return refuse(status.FAILED_PRECONDITION, `the feature level stays at ${previousLevel}: ${problem}`);
  }
  if (dryRun) return { previousLevel, level };
  const answer = await submitCommand(raise, level, context, requester);
  if (isProblem(answer)) return answer as Refusal;
  upgrade.learn(level);
  // Partition 1 does not wait for the others, and a late one would go on refusing the new features. So each confirms the level.
  const [failed] = (await submitAll(confirm, level, context)).failures;
  if (failed === undefined) return { previousLevel, level };
  const { code, problem } = failed.failure;
  return refuse(
    code,
    `the feature level is ${level} now, but partition ${failed.target.id} has not confirmed it (${problem}): finalize again`,
  );
}

/** `unknown`: the number of brokers that the cluster should have, and that this member does not know. */
function missingProblem(nodeIds: readonly number[], unknown: number): string | undefined {
  const remedy = "or take its replicas away with 'millrace admin balance --without'";
  if (nodeIds.length > 0) return `broker ${nodeIds.join(', ')} does not answer. Start it with the new build, ${remedy}`;
  return unknown > 0 ? `${unknown} of the brokers of the cluster are not known here. Start them with the new build` : undefined;
}

function buildProblem(builds: readonly MemberBuild[], level: number): string | undefined {
  const older = builds.filter(({ alive, levelMax }) => alive && levelMax < level);
  if (older.length === 0) return undefined;
  const names = older.map(({ member, levelMin: min, levelMax: max }) => `member ${member} supports ${rangeText({ min, max })}`);
  return `level ${level} needs a newer build, and ${names.join(', ')}. Upgrade all brokers and gateways first`;
}
