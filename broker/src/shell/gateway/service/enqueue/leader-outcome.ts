/**
 * A fast path for results: asks the leader of a partition whether a run is still open or has just completed. That needs neither a commit
 * nor a query of the history.
 */
import { GetResultResponse, ResultState } from '@millrace/proto/v1/jobs';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { instanceWatch } from '../../../../core/protocol/values/instance-watch.ts';
import { WatchedInstance } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { Caller } from '../authorization/caller.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { submitCommand } from '../context/submit.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import type { Refusal } from '../requests/refusal.ts';

/** After so long without an answer the history is asked, ms. */
const ANSWER_MS_MAX = 1_000n;

const STATES = {
  UNKNOWN: ResultState.RESULT_STATE_UNSPECIFIED,
  RUNNING: ResultState.RESULT_STATE_RUNNING,
  COMPLETED: ResultState.RESULT_STATE_COMPLETED,
};

export const outcomeByKey: CommandRpc<WatchedInstance, GetResultResponse> = {
  name: 'OutcomeByKey',
  operation: operations.outcomeByKey,
  codec: commandCodec(WatchedInstance, GetResultResponse),
  keyOf: ({ processInstanceKey }) => processInstanceKey,
  resultTimeoutOf: () => ANSWER_MS_MAX,
  prepare: ({ processInstanceKey }) => ({
    valueType: 'INSTANCE_WATCH',
    intent: 'GET',
    key: counterOfKey(processInstanceKey),
    value: instanceWatch.codec.initial,
  }),
  respond(record, partition, context, { processInstanceKey }, position) {
    const answer = expectRecord(record, 'INSTANCE_WATCH');
    if (isProblem(answer)) return answer;
    const { outcome, result } = answer.value;
    // Makes later searches wait for this position: programs await a result and then search for its run, and have no position to pass.
    if (outcome !== 'UNKNOWN') context.readModel?.()?.revealed?.({ partitionId: partition.number, position: BigInt(position) });
    return { processInstanceKey, state: STATES[outcome], result };
  },
};

/** Undefined if the history must be asked: the leader does not know, refuses, or is of a release without this command. */
export async function outcomeAtLeader(
  processInstanceKey: bigint,
  context: ServiceContext,
  caller: Caller | undefined,
): Promise<GetResultResponse | undefined> {
  // The command is limited only by the cluster's access rules. Those of a proxy may be narrower, so a limited caller uses the history.
  const isProxy = !('router' in context);
  if (isProxy && caller?.grant(operations.getResult).limits !== undefined) return undefined;
  const answer = await submitCommand(outcomeByKey, { processInstanceKey }, context, { caller });
  return isProblem<Refusal>(answer) || answer.state === STATES.UNKNOWN ? undefined : answer;
}
