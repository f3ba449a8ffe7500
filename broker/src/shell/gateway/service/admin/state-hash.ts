/** Hashes the state of a replica, so that operators can compare replicas. */
import type { GetStateHashRequest, GetStateHashResponse } from '@millrace/proto/v1/admin';
import { status } from '../../../../core/protocol/status.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { sleep } from '../../../platform/timers.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { positionToken } from '../requests/position-token.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Default and limit of the wait for a position, and the time between two polls. In milliseconds. */
const WAIT_MS = 5_000;
const WAIT_MS_MAX = 60_000;
const POLL_MS = 20;

/**
 * Hashes the current state. A request can name the position that it expects the state to have. The call
 * waits for that position, and is refused if the state is at another one then.
 */
export async function getStateHash(request: GetStateHashRequest, context: GatewayContext): Promise<GetStateHashResponse | Refusal> {
  const partition = context.router.named(request.partitionId);
  if (partition === undefined) return refuse(status.NOT_FOUND, `partition ${request.partitionId} is not on this node`);
  const wanted = Number(request.position);
  if (wanted > 0) await untilProcessed(partition, wanted, Number(request.timeoutMs), context);
  const { position, hash } = await partition.stateHash();
  if (wanted > position)
    return refuse(status.DEADLINE_EXCEEDED, `the state has not reached position ${wanted} yet: it is at ${position}; retry later`);
  if (wanted > 0 && wanted < position) return refuse(status.OUT_OF_RANGE, `the state has passed position ${wanted}: it is at ${position}`);
  return { position: positionToken(partition, position), hash, nodeId: context.cluster.nodeId };
}

/** Resolves when the partition has processed a position, when the time is over, or when the gateway shuts down. */
async function untilProcessed(partition: Partition, position: number, timeoutMs: number, context: GatewayContext): Promise<void> {
  const waitMs = Math.min(timeoutMs > 0 ? timeoutMs : WAIT_MS, WAIT_MS_MAX);
  for (let waitedMs = 0; waitedMs < waitMs && !context.shuttingDown.aborted; waitedMs += POLL_MS) {
    await partition.refreshStatus();
    if (partition.status().processedPosition >= position) return;
    await sleep(context.timers, POLL_MS);
  }
}
