/**
 * Remarks of the compatibility page, kept by hand. The types make sure that there is one for each
 * RPC and element.
 */
import type { ElementType } from '../../../broker/src/core/protocol/values/process-instance.ts';
import type { rpcs } from '../../../broker/src/shell/api/zeebe/rpc/rpcs.ts';

/** The columns of a row that are not taken from the code. */
export interface Remark {
  /**
   * The first version of Zeebe that has it; 8.2 means "8.2 or before", and - that Zeebe does not
   * have it.
   */
  readonly since: string;
  /**
   * Value type and intent of the command that the RPC sends to the engine. Undefined: it sends
   * none.
   */
  readonly command?: string;
  readonly remark: string;
}

/** By method of the gateway. */
export const rpcRemarks: Readonly<Record<keyof typeof rpcs, Remark>> = {
  activateJobs: {
    since: '8.2',
    command: 'JOB_BATCH ACTIVATE',
    remark: 'Long polling. With `requestTimeout` 0 it waits 10 s, with a negative one not at all',
  },
  streamActivatedJobs: {
    since: '8.3',
    command: 'JOB_BATCH ACTIVATE',
    remark: 'Sends waiting jobs first. Zeebe sends only new jobs',
  },
  completeJob: { since: '8.2', command: 'JOB COMPLETE', remark: 'Also with the `result` of task listeners and ad-hoc sub-processes' },
  failJob: { since: '8.2', command: 'JOB FAIL', remark: 'With retries, back-off and variables' },
  throwError: { since: '8.2', command: 'JOB THROW_ERROR', remark: 'With variables' },
  updateJobRetries: { since: '8.2', command: 'JOB UPDATE_RETRIES', remark: '' },
  updateJobPriority: { since: '8.10', command: 'JOB UPDATE', remark: '' },
  updateJobTimeout: { since: '8.4', command: 'JOB UPDATE_TIMEOUT', remark: '' },
  createProcessInstance: {
    since: '8.2',
    command: 'PROCESS_INSTANCE_CREATION CREATE',
    remark: 'By id, version or key. With start and runtime instructions, tags and business id',
  },
  createProcessInstanceWithResult: { since: '8.2', command: 'PROCESS_INSTANCE_CREATION CREATE_WITH_AWAITING_RESULT', remark: '' },
  cancelProcessInstance: { since: '8.2', command: 'PROCESS_INSTANCE CANCEL', remark: '' },
  modifyProcessInstance: { since: '8.2', command: 'PROCESS_INSTANCE_MODIFICATION MODIFY', remark: 'With the move instructions of 8.9' },
  migrateProcessInstance: { since: '8.4', command: 'PROCESS_INSTANCE_MIGRATION MIGRATE', remark: 'The whole instance or nothing' },
  deployResource: {
    since: '8.2',
    command: 'DEPLOYMENT CREATE',
    remark: 'BPMN, DMN, forms and `.rpa` files. All files or none. The answer comes when every partition has them, after 2 s at most',
  },
  deployProcess: { since: '8.2', command: 'DEPLOYMENT CREATE', remark: 'For old clients; use `DeployResource`' },
  deleteResource: { since: '8.2', command: 'RESOURCE_DELETION DELETE', remark: 'The answer is empty, as in 8.6' },
  setVariables: { since: '8.2', command: 'VARIABLE_DOCUMENT UPDATE', remark: '' },
  publishMessage: { since: '8.2', command: 'MESSAGE PUBLISH', remark: '' },
  broadcastSignal: { since: '8.2', command: 'SIGNAL BROADCAST', remark: 'Reaches all partitions' },
  resolveIncident: { since: '8.2', command: 'INCIDENT RESOLVE', remark: '' },
  evaluateDecision: { since: '8.2', command: 'DECISION_EVALUATION EVALUATE', remark: '' },
  evaluateConditional: { since: '8.9', command: 'CONDITIONAL_EVALUATION EVALUATE', remark: '' },
  topology: { since: '8.2', remark: '' },
};

/** By element type. */
export const elementRemarks: Readonly<Record<Exclude<ElementType, 'UNSPECIFIED'>, Remark>> = {
  PROCESS: { since: '8.2', remark: '' },
  SUB_PROCESS: { since: '8.2', remark: '' },
  EVENT_SUB_PROCESS: { since: '8.2', remark: 'Interrupting or non-interrupting' },
  AD_HOC_SUB_PROCESS: { since: '8.7', remark: 'Activities start by a list, by a command or by a worker' },
  AD_HOC_SUB_PROCESS_INNER_INSTANCE: { since: '8.8', remark: 'The scope around an activity of an ad-hoc sub-process' },
  CALL_ACTIVITY: { since: '8.2', remark: '`bindingType` latest, deployment or versionTag (8.6)' },
  TASK: { since: '8.2', remark: 'A task without a type: continues at once' },
  MANUAL_TASK: { since: '8.2', remark: 'Continues at once' },
  SERVICE_TASK: { since: '8.2', remark: 'Creates a job' },
  SEND_TASK: { since: '8.2', remark: 'Creates a job. With `publishMessage` the broker publishes the message' },
  RECEIVE_TASK: { since: '8.2', remark: '' },
  USER_TASK: { since: '8.2', remark: 'With `zeebe:userTask` (8.5), else a job' },
  BUSINESS_RULE_TASK: { since: '8.2', remark: 'Evaluates a decision, or creates a job' },
  SCRIPT_TASK: { since: '8.2', remark: 'Evaluates a FEEL expression, or creates a job' },
  EXCLUSIVE_GATEWAY: { since: '8.2', remark: 'Takes the first true condition in the order of the file' },
  INCLUSIVE_GATEWAY: { since: '8.2', remark: 'Joining since 8.6' },
  PARALLEL_GATEWAY: { since: '8.2', remark: '' },
  EVENT_BASED_GATEWAY: { since: '8.2', remark: 'With messages, timers, signals and conditions' },
  START_EVENT: { since: '8.2', remark: '' },
  INTERMEDIATE_CATCH_EVENT: { since: '8.2', remark: '' },
  INTERMEDIATE_THROW_EVENT: { since: '8.2', remark: '' },
  BOUNDARY_EVENT: { since: '8.2', remark: 'Interrupting or non-interrupting. Errors always interrupt' },
  END_EVENT: { since: '8.2', remark: '' },
  MULTI_INSTANCE_BODY: { since: '8.2', remark: 'Parallel or sequential' },
  SEQUENCE_FLOW: { since: '8.2', remark: '' },
};

/** Elements that share a file with others; a test of the page looks for the name of the file. */
export const elementFiles: Readonly<Partial<Record<ElementType, string>>> = { TASK: 'plain task', MANUAL_TASK: 'plain task' };

/** Kinds of events that are accepted in a place and do nothing there, as in Zeebe. */
export const idleEvents: ReadonlySet<string> = new Set(['error start', 'escalation start', 'error throw', 'timer throw']);

/** By extension element: where you can use it. */
export const extensionRemarks: Readonly<Record<string, Remark>> = {
  adHoc: { since: '8.7', remark: 'ad-hoc sub-process' },
  assignmentDefinition: { since: '8.2', remark: 'user task' },
  calledDecision: { since: '8.2', remark: 'business rule task; `versionTag` may be an expression, as in 8.10' },
  calledElement: { since: '8.2', remark: 'call activity; with the `businessId` of 8.10' },
  conditionalFilter: { since: '8.9', remark: 'conditional events' },
  executionListener: {
    since: '8.6',
    remark: 'start and end of an element or process; with 8.10 `beforeAll` of a loop, `cancel` of a process, and headers',
  },
  formDefinition: { since: '8.2', remark: 'user task' },
  header: { since: '8.2', remark: 'custom headers of jobs' },
  input: { since: '8.2', remark: '' },
  jobPriorityDefinition: { since: '8.9', remark: 'job elements, or the process' },
  linkedResource: { since: '8.7', remark: 'jobs: keys of deployed files in the header `linkedResources`' },
  loopCharacteristics: { since: '8.2', remark: 'multi-instance' },
  output: { since: '8.2', remark: '' },
  priorityDefinition: { since: '8.6', remark: 'user task' },
  properties: { since: '8.2', remark: '' },
  publishMessage: { since: '-', remark: 'send task, message throw and end event: publishes without a worker' },
  script: { since: '8.2', remark: 'script task' },
  subscription: { since: '8.2', remark: 'correlation key of a message' },
  taskDefinition: { since: '8.2', remark: 'job type and retries' },
  taskListener: { since: '8.7', remark: 'user task' },
  taskSchedule: { since: '8.2', remark: 'user task' },
  userTask: { since: '8.5', remark: 'native user task' },
  userTaskForm: { since: '8.2', remark: 'embedded form' },
  versionTag: { since: '8.6', remark: 'process' },
};
