/** Moves all instances and buffered messages out of a draining cluster. */
import { setTimeout as wait } from 'node:timers/promises';
import type { CommandCall } from '../client-command.ts';
import { type MoveOutcome, moveRequest, runMove } from './move-run.ts';
import { unlessPassing } from './passing-errors.ts';

/** Pause before each round, so that the cluster's report and its history have caught up, ms. */
const PAUSE_MS = 1_000;
/** After this many consecutive rounds that move nothing, the rest counts as unmovable. One is too few, as some refusals are temporary. */
const IDLE_ROUNDS_MAX = 2;
/** The command gives up after this many consecutive rounds in which the cluster cannot be reached. */
const FAILED_ROUNDS_MAX = 600;

/**
 * Moves in rounds, each one batch operation, because an operation has a limited size and finds only what the history already has. Returns
 * the totals of all rounds, with the refusals of the last one.
 */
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
