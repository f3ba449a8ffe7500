/**
 * What a caller needs to be allowed to call each method of the gRPC services and each operation of the
 * REST API. The names are those of the contracts, with a small first letter.
 */
import type { AnyCommand } from '../../core/protocol/record.ts';

/** Value of `--access`: the broker does not ask who calls, whoever can reach it. */
export const EVERYBODY = 'everybody';

/** What a rule can allow. */
export const PERMISSIONS = ['read', 'operate', 'work', 'deploy', 'administer'] as const;
export type Permission = (typeof PERMISSIONS)[number];

/** What a method can need: a permission, any rule at all, or only a name. */
export type Requirement = Permission | 'anyRule' | 'identify';

/** A method that is in several lists needs one of them. */
const METHODS: Readonly<Record<Requirement, readonly string[]>> = {
  identify: ['topology', 'getTopology', 'getStatus', 'getLicense', 'getAuthentication', 'getOpenApi'],
  // `millrace status`, `retry` and the page show the brokers to whoever works with them.
  anyRule: ['cluster'],
  read: [
    ...['webPage', 'search', 'statistics', 'questions', 'changes', 'evaluateExpression', 'serverReflectionInfo'],
    ...['searchBatchOperations', 'getBatchOperation', 'searchBatchOperationItems'],
    ...['searchProcessInstances', 'getProcessInstance', 'getProcessInstanceCallHierarchy', 'getProcessInstanceSequenceFlows'],
    ...['searchElementInstances', 'getElementInstance', 'searchVariables', 'getVariable', 'searchJobs'],
    ...['searchIncidents', 'getIncident', 'searchProcessInstanceIncidents', 'searchElementInstanceIncidents'],
    ...['searchMessageSubscriptions', 'searchCorrelatedMessageSubscriptions'],
    ...['searchUserTasks', 'getUserTask', 'searchUserTaskVariables', 'searchUserTaskEffectiveVariables', 'getUserTaskForm'],
    ...['searchProcessDefinitions', 'getProcessDefinition', 'getProcessDefinitionXML', 'getStartProcessForm'],
    ...['searchResources', 'getResource', 'getResourceContent', 'getResourceContentBinary', 'getFormByKey'],
    ...['searchDecisionDefinitions', 'getDecisionDefinition', 'getDecisionDefinitionXML', 'searchDecisionInstances'],
    ...['searchDecisionRequirements', 'getDecisionRequirements', 'getDecisionRequirementsXML', 'getDecisionInstance'],
    ...['getProcessInstanceStatistics', 'getProcessInstanceStatisticsByError', 'getProcessInstanceStatisticsByDefinition'],
    ...['getProcessDefinitionStatistics', 'getProcessDefinitionInstanceStatistics', 'getProcessDefinitionInstanceVersionStatistics'],
    ...['getProcessDefinitionMessageSubscriptionStatistics', 'getGlobalJobStatistics', 'getJobTypeStatistics'],
    ...['getJobWorkerStatistics', 'getJobTimeSeriesStatistics', 'getJobErrorStatistics'],
  ],
  operate: [
    ...['createProcessInstance', 'createProcessInstanceWithResult', 'createProcessInstances', 'cancelProcessInstance'],
    ...['modifyProcessInstance', 'migrateProcessInstance', 'setVariables', 'createElementInstanceVariables', 'resolveIncident'],
    ...['publishMessage', 'correlateMessage', 'broadcastSignal', 'evaluateDecision', 'evaluateConditional', 'evaluateConditionals'],
    ...['completeUserTask', 'assignUserTask', 'claimUserTask', 'unassignUserTask', 'updateUserTask'],
    ...['cancelProcessInstancesBatchOperation', 'resolveIncidentsBatchOperation', 'migrateProcessInstancesBatchOperation'],
    ...['modifyProcessInstancesBatchOperation', 'createBatchOperation', 'cancelBatchOperation'],
    ...['suspendBatchOperation', 'resumeBatchOperation'],
    ...['resolveProcessInstanceIncidents', 'deleteProcessInstance', 'deleteProcessInstancesBatchOperation'],
    ...['activateAdHocElements', 'activateAdHocSubProcessActivities', 'updateJobRetries', 'updateJob', 'updateJobTimeout'],
  ],
  work: [
    'activateJobs',
    'streamActivatedJobs',
    'work',
    'completeJob',
    'failJob',
    'throwError',
    'throwJobError',
    'updateJobTimeout',
    'updateJob',
  ],
  deploy: ['deployProcess', 'deployResource', 'createDeployment', 'deleteResource'],
  administer: [
    'getStateHash',
    'follow',
    'instanceRecords',
    'pinClock',
    'advanceClock',
    'resetClock',
    'addReplica',
    'removeReplica',
    'addPartitions',
    'management',
  ],
};

const byMethod = new Map<string, readonly Requirement[]>();
for (const [requirement, methods] of Object.entries(METHODS))
  for (const method of methods) byMethod.set(method, [...(byMethod.get(method) ?? []), requirement as Requirement]);

const HIGHEST: readonly Requirement[] = ['administer'];

/** Returns what lets a caller use a method; one of them is enough. A method that is not listed needs the highest. */
export function requirementsOf(method: string): readonly Requirement[] {
  return byMethod.get(method) ?? HIGHEST;
}

/** Returns the method whose permission a command needs. A worker may update the lease of a job, and nothing else of it. */
export function methodFor(method: string, command: AnyCommand): string {
  if (method !== 'updateJob' || command.valueType !== 'JOB') return method;
  return command.value.changedAttributes.every((name) => name === 'timeout') ? 'updateJobTimeout' : 'updateJobRetries';
}
