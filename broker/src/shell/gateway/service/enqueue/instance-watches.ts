/** Waits at the leader of a partition until an instance has an outcome. All callers of one gateway share one command for an instance. */
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { instanceWatch, WATCH_MS } from '../../../../core/protocol/values/instance-watch.ts';
import { Done, WatchedInstance } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { submitCommand } from '../context/submit.ts';
import { SharedWaits } from '../dispatch/shared-waits.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import type { Refusal } from '../requests/refusal.ts';

type Context = Pick<ServiceContext, 'submit'>;

export const watchInstance: CommandRpc<WatchedInstance, Done> = {
  name: 'WatchInstance',
  operation: operations.watchInstance,
  codec: commandCodec(WatchedInstance, Done),
  keyOf: ({ processInstanceKey }) => processInstanceKey,
  resultTimeoutOf: () => BigInt(WATCH_MS),
  prepare: ({ processInstanceKey }) => ({
    valueType: 'INSTANCE_WATCH',
    intent: 'WATCH',
    key: counterOfKey(processInstanceKey),
    value: instanceWatch.codec.initial,
  }),
  respond: () => ({}),
};

const waits = new SharedWaits<Done | Refusal>();

/** Resolves when the instance may have changed, or the signal aborts; with a refusal if the wait has failed. */
export async function outcomeNoticed(context: Context, processInstanceKey: bigint, signal: AbortSignal): Promise<Refusal | undefined> {
  const result = await waits.join(context, processInstanceKey, () => submitCommand(watchInstance, { processInstanceKey }, context), signal);
  return isProblem<Refusal>(result) ? result : undefined;
}
