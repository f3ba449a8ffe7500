/** MigrateProcessInstance: migrates a running instance to another process definition. */

import { MigrateProcessInstanceRequest, MigrateProcessInstanceResponse } from '@millrace/proto/gateway';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec, OF_DEFINITIONS } from '../requests/command-codec.ts';
import { rejected } from '../requests/refusal.ts';
import { counterInPartition, operationReferenceOf } from '../requests/request-fields.ts';

/** Stands for a missing plan. Zeebe then searches for the definition key 0 and does not find it. */
const noPlan = { targetProcessDefinitionKey: 0n, mappingInstructions: [] };

/** Migrates all active elements or none. */
export const migrateProcessInstance: CommandRpc<MigrateProcessInstanceRequest, MigrateProcessInstanceResponse> = {
  name: 'MigrateProcessInstance',
  operation: operations.migrateProcessInstance,
  codec: commandCodec(MigrateProcessInstanceRequest, MigrateProcessInstanceResponse, OF_DEFINITIONS),
  keyOf: ({ processInstanceKey }) => processInstanceKey,
  prepare(request, { router, cluster }) {
    const plan = request.migrationPlan ?? noPlan;
    const operation = operationReferenceOf(request.operationReference);
    if (isProblem(operation)) return operation;
    const partition = router.ofKey(request.processInstanceKey);
    if (isProblem(partition)) return partition;
    const targetProcessDefinitionKey = counterInPartition(router.deploymentNumber, plan.targetProcessDefinitionKey);
    if (targetProcessDefinitionKey === undefined)
      return rejected(
        'MIGRATE',
        'NOT_FOUND',
        `Expected to migrate process instance to process definition but no process definition found with key '${plan.targetProcessDefinitionKey}'`,
      );
    const key = counterOfKey(request.processInstanceKey);
    // The checks need feature level 6, and must be asked for. So Zeebe's clients migrate without them, as on Zeebe.
    const canCheck = (cluster.upgrade?.level ?? 0) >= 6;
    const value = {
      processInstanceKey: key,
      targetProcessDefinitionKey,
      mappingInstructions: plan.mappingInstructions,
      checkJoins: canCheck && request.checkJoins === true,
      checkCompensation: canCheck && request.checkCompensation === true,
    };
    return { valueType: 'PROCESS_INSTANCE_MIGRATION', intent: 'MIGRATE', key, value, ...operation };
  },
  respond: () => ({}),
};
