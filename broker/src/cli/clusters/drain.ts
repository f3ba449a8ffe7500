/** `millrace clusters drain`: stops new instances in a cluster, and counts what is left down to zero. */
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, type Duration, type FleetCluster, parseDuration } from '@millrace/client';
import type { CommandCall } from '../client-command.ts';
import { UsageError } from '../exit.ts';
import { print, printError, printResult } from '../output.ts';
import { describeLeft, drainedText } from './cluster-table.ts';
import { evacuate } from './evacuation.ts';
import { warnOfDeployed } from './foreign-models.ts';
import { isComplete, moveRequest, printOutcome } from './move-run.ts';
import { unlessPassing } from './passing-errors.ts';

/** Time between two polls of what is left, ms. */
const POLL_MS = 1_000;
/** Longest wait without `--timeout`. Instances can run for months. */
const TIMEOUT_DEFAULT: Duration = '24h';

/** Resolves with false if it was asked to wait, and the cluster has not become empty. */
export async function drain(call: CommandCall, clusterId: number): Promise<boolean> {
  const { client, options, json } = call;
  const moves = options.isSet('move');
  if (!moves && options.isSet('allowSignals')) throw new UsageError('--allow-signals needs --move');
  const timeout = options.text('timeout');
  const waits = options.isSet('wait') || timeout !== undefined;
  const deadlineMs = Date.now() + parseDuration(timeout ?? TIMEOUT_DEFAULT);
  if (waits && (await find(client, clusterId))?.foreign === true)
    throw new UsageError(
      `--wait is not possible, and nothing was changed: drain it without the flag. The foreign cluster ${clusterId} cannot say what it has left`,
    );
  // A move that is not possible is refused before the drain begins.
  if (moves) await client.batchOperations.count(moveRequest({ sourceClusterId: clusterId }, {}, 1));
  await client.drainCluster({ clusterId });
  if (!json) print(`cluster ${clusterId} gets no new instances, and ${moves ? 'hands over' : 'finishes'} those that it has`);
  if (moves && !(await moveAll(call, clusterId, deadlineMs))) return false;
  return await countDown(call, clusterId, waits || moves, deadlineMs);
}

async function moveAll(call: CommandCall, clusterId: number, deadlineMs: number): Promise<boolean> {
  const outcome = await evacuate(call, clusterId, deadlineMs);
  if (!call.json) printOutcome(outcome);
  if (isComplete(outcome)) return true;
  if (call.json) printResult(outcome, true);
  return failed(`cluster ${clusterId} is not empty, and the drain goes on: repeat the command when the rest can move`);
}

async function countDown({ client, json }: CommandCall, clusterId: number, waits: boolean, deadlineMs: number): Promise<boolean> {
  const foreign = `cluster ${clusterId} is foreign, and cannot say what it has left: look there, then run 'millrace clusters remove ${clusterId} --confirm-empty'`;
  for (let shown = ''; ; await wait(POLL_MS)) {
    const cluster = await find(client, clusterId).catch(unlessPassing);
    if (cluster === undefined) return said(json, `cluster ${clusterId} was removed from the list`, cluster);
    const left = cluster === null ? undefined : describeLeft(cluster);
    if (cluster !== null && cluster.state !== 'draining')
      return failed(`cluster ${clusterId} is ${cluster.state}: somebody has ended the drain`);
    if (left === 'nothing') return said(json, drainedText(clusterId), cluster);
    if (cluster?.foreign === true) return await warnOfDeployed(client, clusterId).then(() => said(json, foreign, cluster));
    const line =
      left === undefined
        ? 'left: unknown, because the cluster does not answer'
        : `left: ${left}${/^\S+ request ids?$/.test(left) ? ', each for at most 10 minutes' : ''}`;
    if (!waits) return said(json, `${line}. 'millrace clusters drain ${clusterId} --wait' counts down to zero`, cluster);
    if (!json && line !== shown) print(line);
    shown = line;
    if (Date.now() >= deadlineMs) return failed(`the time is over, and the drain goes on; ${line}`);
  }
}

async function find(client: Client, id: number): Promise<FleetCluster | undefined> {
  return (await client.listClusters()).clusters.find(({ clusterId }) => clusterId === id);
}

function said(json: boolean, line: string, cluster: FleetCluster | null | undefined): true {
  if (json) printResult(cluster, true);
  else print(line);
  return true;
}

function failed(reason: string): false {
  printError(reason);
  return false;
}
