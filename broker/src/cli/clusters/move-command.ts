/** `millrace move`: moves running instances to another cluster of the fleet. */
import { type Client, MillraceError, type ProcessInstance, type ProcessInstanceKey } from '@millrace/client';
import { clusterOfKey } from '../../core/protocol/key.ts';
import { BATCH_ITEMS_MAX } from '../../core/protocol/values/batch-operation.ts';
import { keyOf, positiveNumber, wholeNumber } from '../arguments.ts';
import type { ClientCommand, CommandCall } from '../client-command.ts';
import { isConfirmed } from '../confirmation.ts';
import { UsageError } from '../exit.ts';
import { print, printError, printResult } from '../output.ts';
import { keyOfInstance } from '../queries/instances.ts';
import { checkProcess } from '../queries/known-processes.ts';
import { ofOwnTenant } from '../queries/own-tenant.ts';
import { count } from '../queries/text.ts';
import { ALLOW_SIGNALS, isComplete, type MoveOutcome, moveRequest, printOutcome, type RefusedInstance, runMove } from './move-run.ts';

const NOTHING: MoveOutcome = { batchOperationKey: null, state: 'COMPLETED', moved: 0, ended: 0, pending: 0, refused: [] };

async function move(call: CommandCall): Promise<boolean> {
  const { client, options, positional, json } = call;
  const [from, to] = [wholeNumber(options.text('from'), '--from'), wholeNumber(options.text('to'), '--to')];
  if (from === undefined || to === undefined) throw new UsageError("missing: --from and --to, with the ids that 'millrace clusters' shows");
  const [processId, isDryRun] = [options.text('process'), options.isSet('dryRun')];
  const named = await lookUp(client, positional, from, processId);
  const filter = {
    ...ofOwnTenant(client),
    ...(processId !== undefined && { processDefinitionId: processId }),
    ...(positional.length > 0 && { processInstanceKey: { $in: named.keys } }),
  };
  const plan = { sourceClusterId: from, targetClusterId: to, allowsSignals: options.isSet('allowSignals'), isDryRun };
  const request = moveRequest(plan, filter, positiveNumber(options.text('first'), '--first'));
  const total = await client.batchOperations.count(request);
  if (total === 0) await checkProcess(client, processId);
  const say = json ? printError : print;
  say(`${count(total, 'root instance')} to move from cluster ${from} to cluster ${to}`);
  if (total === 0 && processId !== undefined) say('Called instances move only with their root instances: name the process of those.');
  if (total === BATCH_ITEMS_MAX) say('That is the most for one move: repeat the command if there are more.');
  if (total > 0 && !isDryRun && !options.isSet('yes') && !(await isConfirmed('Move them?', json))) {
    say('Nothing was changed. Add --yes to move them, or --dry-run to see which ones cannot move.');
    return false;
  }
  // The limit keeps out instances that have started since the count that the user confirmed.
  const run = total === 0 ? NOTHING : await runMove(call, { ...request, limit: total });
  const outcome = { ...run, refused: [...named.refused, ...run.refused] };
  if (json) printResult({ ...outcome, isDryRun }, true);
  else printOutcome(outcome, isDryRun);
  return isComplete(outcome);
}

/**
 * Returns the current keys of the instances named on the command line. Those that cannot move are listed as refused here, because the
 * filter of the batch operation would skip them silently.
 */
async function lookUp(client: Client, names: readonly string[], from: number, processId: string | undefined) {
  const keys: ProcessInstanceKey[] = [];
  const refused: RefusedInstance[] = [];
  for (const name of new Set(names)) {
    const processInstanceKey = keyOf<'processInstance'>(await keyOfInstance(client, name));
    const instance = await client.instances.get(processInstanceKey).catch((error: unknown) => {
      if (!MillraceError.is(error) || error.code !== 'NOT_FOUND') throw error;
    });
    const reason = instance ? misfitOf(instance, from, processId) : 'there is no such instance';
    if (reason !== undefined) refused.push({ processInstanceKey, reason });
    keys.push(instance?.processInstanceKey ?? processInstanceKey);
  }
  return { keys, refused };
}

function misfitOf(instance: ProcessInstance, from: number, processId = instance.processDefinitionId): string | undefined {
  const clusterId = clusterOfKey(BigInt(instance.movedToKey ?? instance.processInstanceKey));
  if (clusterId !== from) return `it is in cluster ${clusterId}, not in cluster ${from}`;
  if (instance.state !== 'ACTIVE') return 'it has ended';
  if (instance.parentProcessInstanceKey !== null)
    return `it was called, and moves only with its root instance ${instance.rootProcessInstanceKey}`;
  return instance.processDefinitionId === processId ? undefined : `its process is '${instance.processDefinitionId}', not '${processId}'`;
}

function explainNotFound(message: string): (error: unknown) => never {
  return (error) => {
    throw MillraceError.is(error) && error.code === 'NOT_FOUND' ? new Error(message, { cause: error }) : error;
  };
}

async function stop({ client, options, json }: CommandCall, text: string): Promise<true> {
  if (options.isSet('dryRun')) throw new UsageError('--stop has no dry run: use only one of the two flags');
  const batchOperationKey = keyOf(text);
  const unknown = `there is no move ${text}: use the key that the move has printed, and the same --address`;
  const { batchOperationType: type } = await client.batchOperations.get(batchOperationKey).catch(explainNotFound(unknown));
  if (type !== 'MIGRATE_PROCESS_INSTANCE')
    throw new UsageError(`${text} is a batch operation ${type}: use the key that the move has printed`);
  const ended = `move ${text} has already ended or was stopped: to bring instances back, move them with --from and --to swapped`;
  await client.batchOperations.cancel(batchOperationKey).catch(explainNotFound(ended));
  if (json) printResult({ batchOperationKey, state: 'CANCELED' }, true);
  else print('The move is stopped. Instances that are under way still arrive, and the others stay where they are.');
  return true;
}

export const moveCommand: ClientCommand = {
  name: 'move',
  isBulk: true,
  description: 'move running instances, with all that they have called, to another cluster of the fleet; counts them first',
  arguments: '[instances...]',
  options: [
    ['--from <id>', 'the cluster that they leave'],
    ['--to <id>', 'the cluster that gets them'],
    ['--process <id>', 'only this process'],
    ['--first <n>', 'only the oldest n'],
    ALLOW_SIGNALS,
    ['--dry-run', 'move nothing, and list the instances that cannot move'],
    ['--yes', 'do not ask'],
    ['--stop <key>', 'stop the move with this key'],
  ],
  run(call) {
    const stopped = call.options.text('stop');
    return stopped === undefined ? move(call) : stop(call, stopped);
  },
};
