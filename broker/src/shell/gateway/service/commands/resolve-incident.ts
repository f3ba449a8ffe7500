/** ResolveIncident: resolves an incident, so that the failed step is tried again. */

import { ResolveIncidentRequest, ResolveIncidentResponse } from '@millrace/proto/gateway';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { reasonOfRecord } from '../../../../core/protocol/legacy-texts.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { incident } from '../../../../core/protocol/values/incident.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { rejected } from '../requests/refusal.ts';
import { operationReferenceOf } from '../requests/request-fields.ts';

/** When the job has no retries left, the status is FAILED_PRECONDITION. REST and batch operations depend on that status. */
export const resolveIncident: CommandRpc<ResolveIncidentRequest, ResolveIncidentResponse> = {
  name: 'ResolveIncident',
  operation: operations.resolveIncident,
  codec: commandCodec(ResolveIncidentRequest, ResolveIncidentResponse, { name: 'rest.ResolveIncident' }),
  keyOf: ({ incidentKey }) => incidentKey,
  prepare(request) {
    const operation = operationReferenceOf(request.operationReference);
    if (isProblem(operation)) return operation;
    const key = counterOfKey(request.incidentKey);
    return { valueType: 'INCIDENT', intent: 'RESOLVE', key, value: incident.codec.initial, ...operation };
  },
  respond: () => ({}),
};

/** The gRPC form. Zeebe 8.6 answers NOT_FOUND when the job has no retries left, although the incident exists. */
export const resolveIncidentRpc: typeof resolveIncident = {
  ...resolveIncident,
  codec: commandCodec(ResolveIncidentRequest, ResolveIncidentResponse),
  rejected(record) {
    const reason = reasonOfRecord(record);
    return rejected(record.intent, reason?.name === 'NO_RETRIES_LEFT' ? 'NOT_FOUND' : record.rejectionType, record.rejectionReason, reason);
  },
};
