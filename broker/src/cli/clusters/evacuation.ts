/** Moves all instances and buffered messages out of a draining cluster. */
import { setTimeout as wait } from 'node:timers/promises';
import type { CommandCall } from '../client-command.ts';
import { type MoveOutcome, moveRequest, runMove } from './move-run.ts';
import { unlessPassing } from './passing-errors.ts';

/** Before each round, so that reports and the history have caught up, ms. */
const PAUSE_MS = 1_000;
/** Rounds in a row that move nothing, after which the rest counts as unmovable. Some refusals pass. */
const IDLE_ROUNDS_MAX = 2;
/** Rounds in a row in which the cluster cannot be asked. */
const FAILED_ROUNDS_MAX = 600;

/** Returns the sum of all rounds, with the refusals of the last one. One operation has a limited size, and knows only what the history has. */
export async function evacuate(call: CommandCall, clusterId: number, deadlineMs = Number.POSITIVE_INFINITY): Promise<MoveOutcome> {
  const request = moveRequest({ sourceClusterId: clusterId, allowsSignals: call.options.isSet('allowSignals'), withMessages: true });
  let sum: MoveOutcome | undefined;
  for (let [idle, failures] = [0, 0]; ;) {
    await wait(PAUSE_MS);
    if (sum !== undefined && (await isEmpty(call, clusterId))) return { ...sum, ended: sum.ended + sum.refused.length, refused: [] };
    const round = await runMove(call, request, deadlineMs).catch((error: unknown) => {
      if (++failures === FAILED_ROUNDS_MAX || Date.now() >= deadlineMs) throw error;
      return unlessPassing(error);
    });
    if (round === null) continue;
    [idle, failures] = [round.moved > 0 ? 0 : idle + 1, 0];
    sum = { ...round, moved: round.moved + (sum?.moved ?? 0), ended: round.ended + (sum?.ended ?? 0) };
    if (round.state !== 'COMPLETED' || idle === IDLE_ROUNDS_MAX) return sum;
  }
}

async function isEmpty({ client }: CommandCall, id: number): Promise<boolean> {
  const report = (await client.listClusters().catch(unlessPassing))?.clusters.find(({ clusterId }) => clusterId === id)?.report;
  return report?.silentPartitions.length === 0 && report.left.instances + report.left.messages === 0;
}
