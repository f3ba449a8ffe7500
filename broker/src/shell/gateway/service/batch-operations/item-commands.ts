/** The command that a batch operation submits for each of its items (an instance or an incident), by the type of the operation. */

import { isProblem } from '../../../../core/protocol/problem.ts';
import type { BatchOperationType } from '../../../../core/protocol/values/batch-operation.ts';
import { cancelProcessInstance } from '../commands/cancel-process-instance.ts';
import { deleteHistory } from '../commands/delete-history.ts';
import { migrateProcessInstance } from '../commands/migrate-process-instance.ts';
import { modifyProcessInstance } from '../commands/modify-process-instance.ts';
import { resolveIncident } from '../commands/resolve-incident.ts';
import { setVariablesEverywhere } from '../commands/set-variables.ts';
import { resumeProcessInstance, suspendProcessInstance } from '../commands/suspension-commands.ts';
import { updateJobRetries } from '../commands/update-job-retries.ts';
import type { BatchPlan } from '../context/batch-types.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { submitCommand } from '../context/submit.ts';
import type { Refusal } from '../requests/refusal.ts';
import { moveItem } from './move-commands.ts';

/** What the commands for one item need. */
export interface ItemCall {
  readonly gateway: GatewayContext;
  readonly plan: BatchPlan;
  /** The person who has asked for the action. */
  readonly actor: string | undefined;
  /** Key of the operation, without its partition. The records of a resolved incident have it. */
  readonly operation: number;
  /** The job of the item that needs new tries first; -1 for none. */
  readonly jobKey: bigint;
}

type Give = (key: bigint, call: ItemCall) => Promise<Refusal | undefined>;

async function give<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  request: Request,
  { gateway, actor }: ItemCall,
): Promise<Refusal | undefined> {
  const result = await submitCommand(rpc, request, gateway, { actor });
  return isProblem(result) ? result : undefined;
}

const NEW_TRIES = 1;

/** A job without tries gets new ones first: otherwise the incident cannot be resolved. */
const resolve: Give = async (incidentKey, call) => {
  if (call.jobKey >= 0n) {
    const refusal = await give(updateJobRetries, { jobKey: call.jobKey, retries: call.plan.retries ?? NEW_TRIES }, call);
    if (refusal !== undefined) return refusal;
  }
  return await give(resolveIncident, { incidentKey, operationReference: BigInt(call.operation) }, call);
};

const move: Give = (processInstanceKey, call) => {
  const moveInstructions = (call.plan.moveInstructions ?? []).map((instruction) => ({
    ...instruction,
    sourceElementInstanceKey: -1n,
    variableInstructions: [],
    ancestorElementInstanceKey: -1n,
    inferAncestorScopeFromSourceHierarchy: true,
    useSourceParentKeyAsAncestorScopeKey: false,
  }));
  const request = { processInstanceKey, activateInstructions: [], terminateInstructions: [], moveInstructions };
  return give(modifyProcessInstance, request, call);
};

const migrate: Give = (processInstanceKey, call) => {
  const { targetProcessDefinitionKey = '0', mappingInstructions = [], checkJoins = true, checkCompensation = true } = call.plan;
  const migrationPlan = { targetProcessDefinitionKey: BigInt(targetProcessDefinitionKey), mappingInstructions: [...mappingInstructions] };
  return give(migrateProcessInstance, { processInstanceKey, migrationPlan, checkJoins, checkCompensation }, call);
};

/** Gives the command for one item. Resolves with the reason if the broker refuses it. */
export const itemCommands: Readonly<Record<BatchOperationType, Give>> = {
  CANCEL_PROCESS_INSTANCE: (processInstanceKey, call) => give(cancelProcessInstance, { processInstanceKey }, call),
  DELETE_PROCESS_INSTANCE: (processInstanceKey, call) => give(deleteHistory, { processInstanceKey }, call),
  SUSPEND_PROCESS_INSTANCE: (processInstanceKey, call) =>
    give(suspendProcessInstance, { processInstanceKey, reason: call.plan.label ?? '' }, call),
  RESUME_PROCESS_INSTANCE: (processInstanceKey, call) => give(resumeProcessInstance, { processInstanceKey }, call),
  RESOLVE_INCIDENT: resolve,
  MOVE_PROCESS_INSTANCE: moveItem,
  MIGRATE_PROCESS_INSTANCE: migrate,
  MODIFY_PROCESS_INSTANCE: move,
  ADD_VARIABLE: (elementInstanceKey, call) =>
    give(setVariablesEverywhere, { elementInstanceKey, variables: call.plan.variables ?? '{}', local: true }, call),
};
