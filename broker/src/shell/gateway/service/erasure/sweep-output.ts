/**
 * Part of an erasure of a customer's data: drops the emitted output that a partition still has of runs which the history has deleted. No
 * search can tell whose output that is, so every erasure removes all of it.
 */
import { counterOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { runOutput, SWEEP_LEVEL } from '../../../../core/protocol/values/run-output.ts';
import type { PositionToken, QueryProblem } from '../../../downstream/read-model/queries.ts';
import { allItems } from '../../../downstream/read-model/whole-searches.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { submitCommand } from '../context/submit.ts';
import { CATCH_UP_MS_MAX, NO_HISTORY, refusalOfQuery } from '../dispatch/queries.ts';
import { operations } from '../operations/operations.ts';
import { positionToken } from '../requests/position-token.ts';
import type { Refusal } from '../requests/refusal.ts';
import { keysOf, ofInstances } from './history-search.ts';

interface Sweep {
  /** The instances whose output goes. */
  readonly keys: readonly number[];
  readonly after: number;
}

interface Listed {
  readonly keys: readonly number[];
  readonly position: PositionToken;
}

const sweep: CommandRpc<Sweep & { readonly partition: number }, Listed> = {
  name: 'SweepOutput',
  operation: operations.eraseHistory,
  keyOf: ({ partition }) => wireKey(partition, 1),
  prepare: ({ keys, after }) => ({ valueType: 'RUN_OUTPUT', intent: 'SWEEP', key: -1, value: runOutput.codec.complete({ keys, after }) }),
  respond(record, partition, _context, _request, position) {
    const answer = expectRecord(record, 'RUN_OUTPUT');
    return isProblem(answer) ? answer : { keys: answer.value.keys, position: positionToken(partition, position) };
  },
};

export async function sweepOutput(partition: number, context: GatewayContext): Promise<Refusal | undefined> {
  if ((context.cluster.upgrade?.level ?? 0) < SWEEP_LEVEL) return undefined;
  for (let next: Sweep = { keys: [], after: 0 }; ;) {
    const listed = await submitCommand(sweep, { ...next, partition }, context);
    if (isProblem<Refusal>(listed)) return listed;
    const after = listed.keys.at(-1);
    if (after === undefined) return undefined;
    const keys = await unknownAmong(listed, partition, context);
    if (isProblem<Refusal>(keys)) return keys;
    next = { keys, after };
  }
}

async function unknownAmong({ keys, position }: Listed, partition: number, context: GatewayContext): Promise<readonly number[] | Refusal> {
  const readModel = context.readModel?.();
  if (readModel === undefined) return NO_HISTORY;
  const options = { after: [position], partitions: [partition], timeoutMs: CATCH_UP_MS_MAX };
  const unknown = new Set(keys);
  const wired = keys.map((key) => String(wireKey(partition, key)));
  for (const filter of ofInstances(wired, {})) {
    const found = await allItems(readModel, 'processInstances', { filter, skipsTotal: true }, keys.length, options);
    if (isProblem<QueryProblem>(found)) return refusalOfQuery(found);
    for (const key of keysOf(found)) unknown.delete(counterOfKey(BigInt(key)));
  }
  return [...unknown];
}
