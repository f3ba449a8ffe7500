/**
 * The table of command processors. It is complete: a command without a processor does not compile.
 */

import { compileLookup } from '../../protocol/compile-lookup.ts';
import { type AnyRecord, type Rejection, rejection } from '../../protocol/record.ts';
import type { ValueTypeName } from '../../protocol/value-types.ts';
import { fullQueueCommands } from '../bpmn/suspension/full-queues.ts';
import { keyLookupCommands } from '../fleet/move/old-keys.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { failedRunCommands } from '../runs/failed-runs.ts';
import { lastingRequestCommands } from '../runs/lasting-requests.ts';
import { runIdCommands } from '../runs/reservations.ts';
import { scheduleListCommands } from '../runs/schedules/views.ts';
import { instanceWatchCommands } from '../runs/watches.ts';
import { adHocSubProcessInstructionCommands } from './ad-hoc-sub-process-instruction.ts';
import { batchOperationCommands } from './batch-operation.ts';
import { clockCommands } from './clock.ts';
import { commandDistributionCommands } from './command-distribution.ts';
import { conditionalEvaluationCommands } from './conditional-evaluation.ts';
import { conditionalSubscriptionCommands } from './conditional-subscription.ts';
import { decisionEvaluationCommands } from './decision-evaluation.ts';
import { deferredCommandCommands } from './deferred-command.ts';
import { deploymentCommands } from './deployment.ts';
import { fleetCommands } from './fleet.ts';
import { fleetCopyCommands } from './fleet-copy.ts';
import { historyDeletionCommands } from './history-deletion.ts';
import { incidentCommands } from './incident.ts';
import { instanceMoveCommands } from './instance-move.ts';
import { jobCommands } from './job.ts';
import { jobBatchCommands } from './job-batch.ts';
import { jobLimitCommands, jobLimitUseCommands, jobPermitCommands } from './job-limit.ts';
import { jobProgressCommands } from './job-progress.ts';
import { journalCommands } from './journal.ts';
import { continueFanOut } from './journal-fan-out.ts';
import { fleetDeliveryCommands, linkedClusterCommands } from './linked-cluster.ts';
import { messageBatchCommands, messageCommands } from './message.ts';
import { messageCorrelationCommands } from './message-correlation.ts';
import { messageStartLockCommands } from './message-start-lock.ts';
import { messageSubscriptionCommands } from './message-subscription.ts';
import { forwardedCommandCommands, messageTransferCommands } from './message-transfer.ts';
import { partitionCommands } from './partition.ts';
import { partitionAdditionCommands } from './partition-addition.ts';
import { partitionRemovalCommands } from './partition-removal.ts';
import { activateBatch, processInstanceCommands, terminateBatch } from './process-instance.ts';
import { processInstanceCreationCommands } from './process-instance-creation.ts';
import { processInstanceMigrationCommands } from './process-instance-migration.ts';
import { processInstanceModificationCommands } from './process-instance-modification.ts';
import { processMessageSubscriptionCommands } from './process-message-subscription.ts';
import { requestBatchCommands } from './request-batch.ts';
import { resourceDeletionCommands } from './resource-deletion.ts';
import { routingCommands } from './routing.ts';
import { runCommands } from './run.ts';
import { runOutputCommands } from './run-output.ts';
import { scheduleCommands } from './schedule.ts';
import { signalCommands } from './signal.ts';
import { instanceSuspensionCommands, suspensionCommands } from './suspension.ts';
import { timelineCommands } from './timeline.ts';
import { timerCommands } from './timer.ts';
import { userTaskCommands } from './user-task.ts';
import { variableDocumentCommands } from './variable-document.ts';

const processors: { readonly [T in ValueTypeName]: Processors<T> } = {
  JOB: jobCommands,
  DEPLOYMENT: deploymentCommands,
  PROCESS_INSTANCE: processInstanceCommands,
  INCIDENT: incidentCommands,
  MESSAGE: messageCommands,
  MESSAGE_SUBSCRIPTION: messageSubscriptionCommands,
  PROCESS_MESSAGE_SUBSCRIPTION: processMessageSubscriptionCommands,
  JOB_BATCH: jobBatchCommands,
  TIMER: timerCommands,
  MESSAGE_START_EVENT_SUBSCRIPTION: {},
  VARIABLE: {},
  VARIABLE_DOCUMENT: variableDocumentCommands,
  PROCESS_INSTANCE_CREATION: processInstanceCreationCommands,
  ERROR: {},
  PROCESS_INSTANCE_RESULT: {},
  PROCESS: {},
  PROCESS_EVENT: {},
  DECISION: {},
  DECISION_REQUIREMENTS: {},
  DECISION_EVALUATION: decisionEvaluationCommands,
  PROCESS_INSTANCE_MODIFICATION: processInstanceModificationCommands,
  ESCALATION: {},
  OBJECT_REFERENCE: {},
  PLAIN_RUN: {},
  SIGNAL_SUBSCRIPTION: {},
  SIGNAL: signalCommands,
  RESOURCE_DELETION: resourceDeletionCommands,
  COMMAND_DISTRIBUTION: commandDistributionCommands,
  PROCESS_INSTANCE_BATCH: { TERMINATE: terminateBatch, ACTIVATE: activateBatch },
  MESSAGE_BATCH: messageBatchCommands,
  FORM: {},
  RESOURCE: {},
  USER_TASK: userTaskCommands,
  PROCESS_INSTANCE_MIGRATION: processInstanceMigrationCommands,
  COMPENSATION_SUBSCRIPTION: {},
  MESSAGE_CORRELATION: messageCorrelationCommands,
  INSTANCE_SUSPENSION: instanceSuspensionCommands,
  SUSPENSION: suspensionCommands,
  HELD_COMMAND: deferredCommandCommands,
  FULL_QUEUE: fullQueueCommands,
  INSTANCE_MOVE: instanceMoveCommands,
  KEY_LOOKUP: keyLookupCommands,
  INSTANCE_WATCH: instanceWatchCommands,
  RUN: runCommands,
  CLOCK: clockCommands,
  AD_HOC_SUB_PROCESS_INSTRUCTION: adHocSubProcessInstructionCommands,
  CONDITIONAL_SUBSCRIPTION: conditionalSubscriptionCommands,
  CONDITIONAL_EVALUATION: conditionalEvaluationCommands,
  PARTITION: partitionCommands,
  BATCH_OPERATION: batchOperationCommands,
  FAILED_RUN: failedRunCommands,
  HISTORY_DELETION: historyDeletionCommands,
  PARTITION_ADDITION: partitionAdditionCommands,
  PARTITION_REMOVAL: partitionRemovalCommands,
  ROUTING: routingCommands,
  MESSAGE_START_LOCK: messageStartLockCommands,
  MESSAGE_TRANSFER: messageTransferCommands,
  FORWARDED_COMMAND: forwardedCommandCommands,
  LINKED_CLUSTER: linkedClusterCommands,
  FLEET_DELIVERY: fleetDeliveryCommands,
  REQUEST_BATCH: requestBatchCommands,
  RUN_ID: runIdCommands,
  LASTING_REQUEST: lastingRequestCommands,
  TIMELINE: timelineCommands,
  JOB_LIMIT: jobLimitCommands,
  JOB_LIMIT_KEY: {},
  JOURNAL: journalCommands,
  JOURNAL_ENTRY: { CONTINUE: continueFanOut },
  JOB_PERMIT: jobPermitCommands,
  JOB_LIMIT_USE: jobLimitUseCommands,
  JOB_GIVE_BACK: {},
  JOB_PROGRESS: jobProgressCommands,
  RUN_OUTPUT: runOutputCommands,
  FLEET: fleetCommands,
  FLEET_COPY: fleetCopyCommands,
  SCHEDULE: scheduleCommands,
  SCHEDULE_LIST: scheduleListCommands,
};

const findProcessor = compileLookup(processors as unknown as Record<string, Record<string, AnyProcessor>>);

export function processorOf(valueType: ValueTypeName, intent: string): AnyProcessor {
  return findProcessor(valueType, intent) ?? unsupported;
}

/** A processor that was found by name, so its value type is not known to the compiler. */
type AnyProcessor = (p: Processing, command: AnyRecord) => Rejection | undefined;

function unsupported(_p: unknown, command: { readonly valueType: string; readonly intent: string }): Rejection {
  return rejection(
    'INVALID_STATE',
    `Expected a command that this version supports, but '${command.valueType} ${command.intent}' is not among them`,
    { name: 'UNSUPPORTED_COMMAND' },
  );
}
