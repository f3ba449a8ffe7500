/**
 * Writes one step of an erasure of a customer's data to the logs of one cluster. The records name the keys to remove, and each replica's
 * history deletes those items when it reads them.
 */
import { counterOfKey, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { historyDeletion } from '../../../../core/protocol/values/history-deletion.ts';
import type { PositionToken } from '../../../downstream/read-model/queries.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { ErasureStep } from '../context/repairs.ts';
import { submitCommand } from '../context/submit.ts';
import { operations } from '../operations/operations.ts';
import { positionToken } from '../requests/position-token.ts';
import type { Refusal } from '../requests/refusal.ts';
import { sweepOutput } from './sweep-output.ts';

/** Keys of each kind that are written with one record. */
const KEYS_PER_RECORD = 1_000;

const eraseHistory: CommandRpc<{ readonly partition: number; readonly members: Partial<Value<'HISTORY_DELETION'>> }, PositionToken> = {
  name: 'EraseHistory',
  operation: operations.eraseHistory,
  keyOf: ({ partition }) => wireKey(partition, 1),
  prepare: ({ members }) => ({ valueType: 'HISTORY_DELETION', intent: 'ERASE', key: -1, value: historyDeletion.codec.complete(members) }),
  respond: (record, partition) => positionToken(partition, record.position),
};

/** The caller's permission is checked before. Resolves with the position of the last event of each partition that has written one. */
export async function writeErasure(
  step: ErasureStep,
  context: GatewayContext,
  actor: string | undefined,
): Promise<readonly PositionToken[] | Refusal> {
  const results = await Promise.all(context.router.all.map(({ number }) => writeAt(number, step, context, actor)));
  return results.find((one) => isProblem<Refusal>(one)) ?? (results as (readonly PositionToken[])[]).flat();
}

async function writeAt(
  partition: number,
  { messageKeys, actionKeys, instanceKeys, evaluationKeys, rewritesHistory }: ErasureStep,
  context: GatewayContext,
  actor: string | undefined,
): Promise<readonly PositionToken[] | Refusal> {
  const own = (keys: readonly bigint[]): readonly number[] => keys.filter((key) => partitionOfKey(key) === partition).map(counterOfKey);
  const [messages, refusals, evaluations] = [own(messageKeys), own(actionKeys), own(evaluationKeys)];
  const items = partition === context.router.deploymentNumber ? instanceKeys : [];
  const count = Math.max(messages.length, refusals.length, items.length, evaluations.length, rewritesHistory ? 1 : 0);
  // Leftover output is dropped first, so that the final record, which triggers the purge of old data, covers it.
  const unswept = rewritesHistory ? await sweepOutput(partition, context) : undefined;
  if (unswept !== undefined) return unswept;
  let last: readonly PositionToken[] = [];
  for (let from = 0; from < count; from += KEYS_PER_RECORD) {
    const until = from + KEYS_PER_RECORD;
    const members = {
      erasedMessages: messages.slice(from, until),
      erasedRefusals: refusals.slice(from, until),
      erasedItems: items.slice(from, until),
      erasedEvaluations: evaluations.slice(from, until),
      rewritesHistory: rewritesHistory && until >= count,
    };
    const written = await submitCommand(eraseHistory, { partition, members }, context, { actor });
    if (isProblem<Refusal>(written)) return written;
    last = [written];
  }
  return last;
}
