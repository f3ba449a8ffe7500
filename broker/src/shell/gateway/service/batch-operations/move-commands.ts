/** The commands of a batch operation that moves instances, and then messages, to other clusters. */

import { ENDED_BEFORE_MOVE } from '../../../../core/protocol/legacy-texts.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { fleetDelivery } from '../../../../core/protocol/values/linked-cluster.ts';
import { sleep } from '../../../platform/timers.ts';
import { moveInstance } from '../commands/move-instance.ts';
import type { MovePlan } from '../context/batch-types.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { submitCommand } from '../context/submit.ts';
import { submitAll } from '../dispatch/command-batch.ts';
import { operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Attempts for an instance that is in the middle of a step, and the pause between them in milliseconds. */
const BUSY_ATTEMPTS_MAX = 3;
const BUSY_PAUSE_MS = 500;
const ANY_CLUSTER = -1;

/** Moves one root instance. Resolves with the reason if it has not moved. */
export async function moveItem(
  processInstanceKey: bigint,
  { gateway, plan, actor }: { readonly gateway: GatewayContext; readonly plan: MovePlan; readonly actor: string | undefined },
): Promise<Refusal | undefined> {
  const { targetClusterId: clusterId = ANY_CLUSTER, allowsSignals = false, isDryRun = false } = plan;
  const request = { processInstanceKey, clusterId, allowsSignals, mode: isDryRun ? 'CHECK' : 'MOVE' } as const;
  for (let attempt = 1; ; attempt++) {
    // The move is not begun, because the instance would be frozen until the target returns.
    if (!isDryRun && isDown(gateway, clusterId)) return refuse(status.UNAVAILABLE, 'the target does not answer');
    const answer = await submitCommand(moveInstance, request, gateway, isDryRun ? {} : { actor });
    if (isProblem(answer)) return answer.code === status.NOT_FOUND ? refuse(answer.code, ENDED_BEFORE_MOVE) : answer;
    if (answer.obstacle === 'ENDED') return refuse(status.NOT_FOUND, ENDED_BEFORE_MOVE);
    if (answer.obstacle !== 'BUSY' || attempt === BUSY_ATTEMPTS_MAX) {
      if (!isDryRun) gateway.metrics.moves[answer.outcome === 'MOVED' ? 'moved' : 'refused'].ended(status.OK, answer.frozenMs);
      return answer.outcome === 'REFUSED' ? refuse(status.FAILED_PRECONDITION, answer.reason) : undefined;
    }
    await sleep(gateway.timers, BUSY_PAUSE_MS);
  }
}

/** Whether the target does not answer; without one, whether no other cluster does. */
function isDown({ link }: GatewayContext, targetId: number): boolean {
  const watched = (link?.status() ?? []).filter(
    ({ clusterId, up }) => up !== undefined && (targetId === ANY_CLUSTER || clusterId === targetId),
  );
  return watched.length > 0 && watched.every(({ up }) => !up);
}

const moveBuffer: CommandRpc<object, object> = {
  name: 'MoveMessages',
  operation: operations.moveMessages,
  prepare: () => ({ valueType: 'FLEET_DELIVERY', intent: 'MOVE_BUFFER', key: -1, value: fleetDelivery.codec.initial }),
  respond: () => ({}),
};

/** Lets each partition send some of its buffered messages. Resolves with true when none has any left, or the drain has ended. */
export async function moveMessages(gateway: GatewayContext, { withMessages, isDryRun }: MovePlan): Promise<boolean> {
  if (withMessages !== true || isDryRun === true) return true;
  const { answers, failures } = await submitAll(moveBuffer, {}, gateway);
  return (
    answers.length === 0 && failures.every(({ failure: { code } }) => code === status.NOT_FOUND || code === status.FAILED_PRECONDITION)
  );
}
