/** Waits at the leader of a partition until an instance has an outcome. All callers of one gateway share one command for an instance. */
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { instanceWatch, WATCH_MS } from '../../../../core/protocol/values/instance-watch.ts';
import { Done, WatchedInstance } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { commandCodec } from '../command-codec.ts';
import type { CommandRpc } from '../command-rpc.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import type { Refusal } from '../refusal.ts';
import { submitCommand } from '../submit.ts';

type Context = Pick<ServiceContext, 'submit'>;
type Listener = (refusal: Refusal | undefined) => void;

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

const underWay = new WeakMap<Context, Map<bigint, Set<Listener>>>();

/** Resolves when the instance may have changed, or the signal aborts; with a refusal if the wait has failed. */
export function outcomeNoticed(context: Context, processInstanceKey: bigint, signal: AbortSignal): Promise<Refusal | undefined> {
  if (signal.aborted) return Promise.resolve(undefined);
  const watches = underWay.get(context) ?? new Map<bigint, Set<Listener>>();
  underWay.set(context, watches);
  const listeners = watches.get(processInstanceKey) ?? new Set();
  if (!watches.has(processInstanceKey)) {
    watches.set(processInstanceKey, listeners);
    void submitCommand(watchInstance, { processInstanceKey }, context).then((result) => {
      watches.delete(processInstanceKey);
      for (const listener of listeners) listener(isProblem<Refusal>(result) ? result : undefined);
    });
  }
  return new Promise((resolve) => {
    const leave = (): void => end(undefined);
    const end: Listener = (refusal) => {
      listeners.delete(end);
      signal.removeEventListener('abort', leave);
      resolve(refusal);
    };
    listeners.add(end);
    signal.addEventListener('abort', leave);
  });
}
