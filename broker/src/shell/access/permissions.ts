/**
 * What a caller needs to be allowed to call each method of the gRPC services and each operation of the
 * REST API. The names are those of the contracts, with a small first letter.
 */

/** Value of `--access`: the broker does not ask who calls, whoever can reach it. */
export const EVERYBODY = 'everybody';

/** What a rule can allow. */
export const PERMISSIONS = ['read', 'operate', 'work', 'deploy', 'administer'] as const;
export type Permission = (typeof PERMISSIONS)[number];

const METHODS: Readonly<Record<Permission | 'identify', readonly string[]>> = {
  // Every caller who says who they are.
  identify: ['topology', 'getTopology', 'getStatus', 'getLicense', 'getAuthentication', 'getOpenApi', 'cluster'],
  // Everything else that begins with "get" or "search" needs it, too.
  read: ['search', 'statistics', 'questions', 'changes', 'instanceRecords', 'evaluateExpression', 'serverReflectionInfo'],
  operate: [
    ...['createProcessInstance', 'createProcessInstanceWithResult', 'createProcessInstances', 'cancelProcessInstance'],
    ...['modifyProcessInstance', 'migrateProcessInstance', 'setVariables', 'createElementInstanceVariables', 'resolveIncident'],
    ...['publishMessage', 'correlateMessage', 'broadcastSignal', 'evaluateDecision', 'evaluateConditional', 'evaluateConditionals'],
    ...['completeUserTask', 'assignUserTask', 'claimUserTask', 'unassignUserTask', 'updateUserTask'],
    ...['cancelProcessInstancesBatchOperation', 'resolveIncidentsBatchOperation', 'migrateProcessInstancesBatchOperation'],
    ...['modifyProcessInstancesBatchOperation', 'createBatchOperation', 'cancelBatchOperation'],
    ...['suspendBatchOperation', 'resumeBatchOperation'],
    ...['resolveProcessInstanceIncidents', 'deleteProcessInstance', 'deleteProcessInstancesBatchOperation'],
    ...['activateAdHocElements', 'activateAdHocSubProcessActivities', 'updateJobRetries', 'updateJob'],
  ],
  work: ['activateJobs', 'streamActivatedJobs', 'work', 'completeJob', 'failJob', 'throwError', 'throwJobError', 'updateJobTimeout'],
  deploy: ['deployProcess', 'deployResource', 'createDeployment', 'deleteResource'],
  administer: [
    'getStateHash',
    'follow',
    'pinClock',
    'advanceClock',
    'resetClock',
    'addReplica',
    'removeReplica',
    'addPartitions',
    'management',
  ],
};

const byMethod: ReadonlyMap<string, Permission | 'identify'> = new Map(
  Object.entries(METHODS).flatMap(([permission, names]) => names.map((name) => [name, permission as Permission] as const)),
);

/** Returns the permission that a method needs. One that is not listed needs the highest. */
export function permissionFor(method: string): Permission | 'identify' {
  return byMethod.get(method) ?? (/^(get|search)[A-Z]/.test(method) ? 'read' : 'administer');
}
