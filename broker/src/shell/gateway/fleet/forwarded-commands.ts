/** The commands that a proxy carries to a cluster, each with the form of its request and its response on the way. */

import { encodeMessage, type MessageEncoder } from '@millrace/proto/fast-writer';
import * as zeebe from '@millrace/proto/gateway';
import * as attempts from '@millrace/proto/v1/attempts';
import * as v1 from '@millrace/proto/v1/commands';
import * as limits from '@millrace/proto/v1/limits';
import * as suspensions from '@millrace/proto/v1/suspensions';
import { ChangedLease, FailureDetails, LeaseChange } from '../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { CommandRpc } from '../service/command-rpc.ts';
import { handOverJob, saveCheckpoint } from '../service/commands/attempt-commands.ts';
import { broadcastSignal } from '../service/commands/broadcast-signal.ts';
import { cancelProcessInstance } from '../service/commands/cancel-process-instance.ts';
import { completeJob } from '../service/commands/complete-job.ts';
import { createDeployment } from '../service/commands/create-deployment.ts';
import { createInstance, createItem } from '../service/commands/create-instances.ts';
import { createProcessInstance } from '../service/commands/create-process-instance.ts';
import { createProcessInstanceWithResult } from '../service/commands/create-process-instance-with-result.ts';
import { deleteResource } from '../service/commands/delete-resource.ts';
import { deployProcess } from '../service/commands/deploy-process.ts';
import { deployResource } from '../service/commands/deploy-resource.ts';
import { activateAdHocElements, evaluateConditionals, updateJob } from '../service/commands/element-commands.ts';
import { evaluateConditional } from '../service/commands/evaluate-conditional.ts';
import { evaluateDecision } from '../service/commands/evaluate-decision.ts';
import { failJob } from '../service/commands/fail-job.ts';
import { removeJobLimit, setJobLimit } from '../service/commands/job-limit-commands.ts';
import { correlate, publish } from '../service/commands/message-commands.ts';
import { migrateProcessInstance } from '../service/commands/migrate-process-instance.ts';
import { modifyProcessInstance } from '../service/commands/modify-process-instance.ts';
import { publishMessage } from '../service/commands/publish-message.ts';
import { resolveIncident, resolveIncidentRpc } from '../service/commands/resolve-incident.ts';
import { setVariables } from '../service/commands/set-variables.ts';
import * as suspension from '../service/commands/suspension-commands.ts';
import { throwError } from '../service/commands/throw-error.ts';
import { updateJobPriority } from '../service/commands/update-job-priority.ts';
import { updateJobRetries } from '../service/commands/update-job-retries.ts';
import { updateJobTimeout } from '../service/commands/update-job-timeout.ts';
import { assignUserTask, claimUserTask, completeUserTask, updateUserTask } from '../service/commands/user-task-commands.ts';
import { giveBackJob } from '../service/jobs/give-back.ts';
import { extendLease } from '../service/jobs/outcomes.ts';

const NO_BYTES = Buffer.alloc(0);

/** How a message becomes bytes. */
interface Codec<T> {
  write(message: T): Buffer;
  read(bytes: Uint8Array): T;
}

/** A generated message. */
type Message<T> = MessageEncoder<T> & { decode(bytes: Uint8Array): T };

interface Traits<Response> {
  /** The name on the wire, if another row has that of the RPC. Proxies and clusters of different builds must agree on it. */
  readonly name?: string;
  /** Names of the members of request and response that hold definition keys. */
  readonly definitionKeys?: ReadonlySet<string>;
  /** The request is the outcome of a job, and may have an operation reference that its message lacks. */
  readonly isOutcome?: boolean;
  /** The command runs in every cluster that is not foreign. This makes one response of theirs. */
  everywhere?(responses: readonly Response[]): Response;
}

export interface ForwardedRpc<Request = unknown, Response = unknown> extends Traits<Response> {
  readonly name: string;
  readonly rpc: CommandRpc<Request, Response>;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
}

function codecOf<T>(message: Message<T>): Codec<T> {
  return { write: (value) => encodeMessage(message, value), read: (bytes) => message.decode(bytes) };
}

/** For a response without fields. To make a reader and a buffer for no bytes takes as long as for a small message. */
const EMPTY_CODEC: Codec<object> = { write: () => NO_BYTES, read: () => ({}) };

/** For an answer that only REST has, which shows keys as digits in any case. */
const JSON_CODEC: Codec<object> = {
  write: (value) => Buffer.from(JSON.stringify(value, (_name, part: unknown) => (typeof part === 'bigint' ? String(part) : part))),
  read: (bytes) => JSON.parse(Buffer.from(bytes).toString()) as object,
};

/** Zeebe's request has no field for the stack trace. */
const FAILURE: Message<zeebe.FailJobRequest & FailureDetails> = {
  encode: (failure, writer) => FailureDetails.encode(failure, zeebe.FailJobRequest.encode(failure, writer)),
  decode: (bytes) => ({ ...zeebe.FailJobRequest.decode(bytes), ...FailureDetails.decode(bytes) }),
};

function row<Request, Response>(
  rpc: CommandRpc<Request, Response>,
  request: Message<NoInfer<Request>>,
  response: Message<NoInfer<Response>> | Codec<NoInfer<Response>>,
  traits: Traits<NoInfer<Response>> = {},
): ForwardedRpc {
  const codecs = { request: codecOf(request), response: 'read' in response ? response : codecOf(response) };
  return { name: rpc.name, rpc, ...codecs, ...traits } as ForwardedRpc;
}

const DEFINITION_KEYS = ['processDefinitionKey', 'targetProcessDefinitionKey', 'decisionKey', 'decisionRequirementsKey', 'resourceKey'];
const ofDefinitions = { definitionKeys: new Set(DEFINITION_KEYS) };
const ofDeployment = { definitionKeys: new Set([...DEFINITION_KEYS, 'key', 'deploymentKey', 'decisionDefinitionKey', 'formKey']) };
const outcome = { isOutcome: true };
const inAll: Traits<suspensions.SuspendProcessResponse> = {
  everywhere: (responses) => ({
    positions: responses.flatMap(({ positions }) => positions),
    changed: responses.some(({ changed }) => changed),
  }),
};

const rows: readonly ForwardedRpc[] = [
  row(createProcessInstance, zeebe.CreateProcessInstanceRequest, zeebe.CreateProcessInstanceResponse, ofDefinitions),
  row(
    createProcessInstanceWithResult,
    zeebe.CreateProcessInstanceWithResultRequest,
    zeebe.CreateProcessInstanceWithResultResponse,
    ofDefinitions,
  ),
  row(createInstance, v1.CreateProcessInstanceRequest, v1.CreateProcessInstanceResponse, ofDefinitions),
  row(createItem, v1.CreateProcessInstanceRequest, v1.CreateProcessInstanceResponse, ofDefinitions),
  row(cancelProcessInstance, zeebe.CancelProcessInstanceRequest, zeebe.CancelProcessInstanceResponse),
  row(modifyProcessInstance, zeebe.ModifyProcessInstanceRequest, zeebe.ModifyProcessInstanceResponse),
  row(migrateProcessInstance, zeebe.MigrateProcessInstanceRequest, zeebe.MigrateProcessInstanceResponse, ofDefinitions),
  row(setVariables, zeebe.SetVariablesRequest, zeebe.SetVariablesResponse),
  row(resolveIncidentRpc, zeebe.ResolveIncidentRequest, zeebe.ResolveIncidentResponse),
  row(resolveIncident, zeebe.ResolveIncidentRequest, zeebe.ResolveIncidentResponse, { name: 'rest.ResolveIncident' }),
  row(activateAdHocElements, v1.ActivateAdHocElementsRequest, v1.ActivateAdHocElementsResponse),

  row(publishMessage, zeebe.PublishMessageRequest, zeebe.PublishMessageResponse),
  row(publish, v1.PublishMessageRequest, v1.PublishMessageResponse),
  row(correlate, v1.CorrelateMessageRequest, v1.CorrelateMessageResponse),
  row(broadcastSignal, zeebe.BroadcastSignalRequest, zeebe.BroadcastSignalResponse),
  row(evaluateConditional, zeebe.EvaluateConditionalRequest, zeebe.EvaluateConditionalResponse, ofDefinitions),
  row(evaluateConditionals, v1.EvaluateConditionalRequest, v1.EvaluateConditionalResponse, ofDefinitions),
  row(evaluateDecision, zeebe.EvaluateDecisionRequest, zeebe.EvaluateDecisionResponse, ofDefinitions),

  row(completeUserTask, v1.CompleteUserTaskRequest, v1.CompleteUserTaskResponse),
  row(assignUserTask, v1.AssignUserTaskRequest, v1.AssignUserTaskResponse),
  row(claimUserTask, v1.ClaimUserTaskRequest, v1.ClaimUserTaskResponse),
  row(updateUserTask, v1.UpdateUserTaskRequest, v1.UpdateUserTaskResponse),

  row(completeJob, zeebe.CompleteJobRequest, EMPTY_CODEC, outcome),
  row(failJob, FAILURE, zeebe.FailJobResponse, outcome),
  row(throwError, zeebe.ThrowErrorRequest, zeebe.ThrowErrorResponse, outcome),
  row(giveBackJob, LeaseChange as Message<LeaseChange & { timeout: bigint; deadline: number }>, ChangedLease, outcome),
  row(extendLease, LeaseChange as Message<LeaseChange & { timeout: bigint; deadline: number }>, ChangedLease as Message<object>, outcome),
  row(saveCheckpoint, attempts.SaveCheckpointRequest, attempts.SaveCheckpointResponse),
  row(handOverJob, attempts.HandOverJobRequest, attempts.HandOverJobResponse),
  row(updateJob, v1.UpdateJobRequest, v1.UpdateJobResponse),
  row(updateJobPriority, zeebe.UpdateJobPriorityRequest, zeebe.UpdateJobPriorityResponse),
  row(updateJobRetries, zeebe.UpdateJobRetriesRequest, zeebe.UpdateJobRetriesResponse),
  row(updateJobTimeout, zeebe.UpdateJobTimeoutRequest, zeebe.UpdateJobTimeoutResponse),

  row(suspension.suspendProcessInstance, suspensions.SuspendProcessInstanceRequest, suspensions.SuspendProcessInstanceResponse),
  row(suspension.resumeProcessInstance, suspensions.ResumeProcessInstanceRequest, suspensions.ResumeProcessInstanceResponse),
  row(suspension.suspendProcess, suspensions.SuspendProcessRequest, suspensions.SuspendProcessResponse, inAll),
  row(suspension.resumeProcess, suspensions.ResumeProcessRequest, suspensions.ResumeProcessResponse, inAll),
  row(suspension.suspendJobType, suspensions.SuspendJobTypeRequest, suspensions.SuspendJobTypeResponse, inAll),
  row(suspension.resumeJobType, suspensions.ResumeJobTypeRequest, suspensions.ResumeJobTypeResponse, inAll),

  row(setJobLimit, limits.SetJobLimitRequest, limits.SetJobLimitResponse, { everywhere: () => ({}) }),
  row(removeJobLimit, limits.RemoveJobLimitRequest, limits.RemoveJobLimitResponse, {
    everywhere: (responses) => ({ removed: responses.some(({ removed }) => removed) }),
  }),

  row(deployProcess, zeebe.DeployProcessRequest, zeebe.DeployProcessResponse, ofDeployment),
  row(deployResource, zeebe.DeployResourceRequest, zeebe.DeployResourceResponse, ofDeployment),
  row(createDeployment, zeebe.DeployResourceRequest, JSON_CODEC, { ...ofDeployment, name: 'rest.CreateDeployment' }),
  row(deleteResource, zeebe.DeleteResourceRequest, zeebe.DeleteResourceResponse, ofDefinitions),
];

const byRpc = new Map<object, ForwardedRpc>(rows.map((one) => [one.rpc, one]));
const byName = new Map(rows.map((one) => [one.name, one]));

/** Undefined: a proxy cannot carry this command. */
export function forwardedRpc<Request, Response>(rpc: CommandRpc<Request, Response>): ForwardedRpc<Request, Response> | undefined {
  return byRpc.get(rpc) as ForwardedRpc<Request, Response> | undefined;
}

export function forwardedRpcNamed(name: string): ForwardedRpc | undefined {
  return byName.get(name);
}
