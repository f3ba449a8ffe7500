/**
 * Lists all RPCs of the Zeebe-compatible gateway. It does not compile when one of the contract is
 * missing.
 */

import { broadcastSignal } from '../../../gateway/service/commands/broadcast-signal.ts';
import { cancelProcessInstance } from '../../../gateway/service/commands/cancel-process-instance.ts';
import { completeJob } from '../../../gateway/service/commands/complete-job.ts';
import { createProcessInstance } from '../../../gateway/service/commands/create-process-instance.ts';
import { createProcessInstanceWithResult } from '../../../gateway/service/commands/create-process-instance-with-result.ts';
import { deleteResource } from '../../../gateway/service/commands/delete-resource.ts';
import { deployProcess } from '../../../gateway/service/commands/deploy-process.ts';
import { deployResource } from '../../../gateway/service/commands/deploy-resource.ts';
import { evaluateConditional } from '../../../gateway/service/commands/evaluate-conditional.ts';
import { evaluateDecision } from '../../../gateway/service/commands/evaluate-decision.ts';
import { failJob } from '../../../gateway/service/commands/fail-job.ts';
import { migrateProcessInstance } from '../../../gateway/service/commands/migrate-process-instance.ts';
import { modifyProcessInstance } from '../../../gateway/service/commands/modify-process-instance.ts';
import { publishMessage } from '../../../gateway/service/commands/publish-message.ts';
import { resolveIncidentRpc } from '../../../gateway/service/commands/resolve-incident.ts';
import { setVariables } from '../../../gateway/service/commands/set-variables.ts';
import { throwError } from '../../../gateway/service/commands/throw-error.ts';
import { updateJobPriority } from '../../../gateway/service/commands/update-job-priority.ts';
import { updateJobRetries } from '../../../gateway/service/commands/update-job-retries.ts';
import { updateJobTimeout } from '../../../gateway/service/commands/update-job-timeout.ts';
import type { Bindings } from '../../grpc/service.ts';
import type { gatewayService } from '../gateway-service.ts';
import { activateJobs } from './activate-jobs.ts';
import { streamActivatedJobs } from './stream-activated-jobs.ts';
import { topology } from './topology.ts';

export const rpcs: Bindings<typeof gatewayService> = {
  activateJobs,
  broadcastSignal,
  cancelProcessInstance,
  completeJob,
  createProcessInstance,
  createProcessInstanceWithResult,
  deleteResource,
  deployProcess,
  deployResource,
  evaluateConditional,
  evaluateDecision,
  failJob,
  migrateProcessInstance,
  modifyProcessInstance,
  publishMessage,
  resolveIncident: resolveIncidentRpc,
  setVariables,
  streamActivatedJobs,
  throwError,
  topology,
  updateJobPriority,
  updateJobRetries,
  updateJobTimeout,
};
