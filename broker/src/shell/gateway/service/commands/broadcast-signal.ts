/** BroadcastSignal: triggers every event that waits for a signal, on all partitions. */

import { BroadcastSignalRequest, BroadcastSignalResponse } from '@millrace/proto/gateway';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { signal } from '../../../../core/protocol/values/trigger.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { checkedTenant, checkedVariables } from '../requests/request-fields.ts';

/**
 * Any partition accepts the signal and sends it to the others. An empty name is allowed, as in
 * Zeebe.
 */
export const broadcastSignal: CommandRpc<BroadcastSignalRequest, BroadcastSignalResponse> = {
  name: 'BroadcastSignal',
  operation: operations.broadcastSignal,
  codec: commandCodec(BroadcastSignalRequest, BroadcastSignalResponse),
  prepare(request, context) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    const tenantId = checkedTenant('BroadcastSignal', request.tenantId, context);
    if (isProblem(tenantId)) return tenantId;
    const value = { ...signal.codec.initial, signalName: request.signalName, variables, tenantId };
    return { valueType: 'SIGNAL', intent: 'BROADCAST', key: -1, value };
  },
  respond(record, partition) {
    const broadcast = expectRecord(record, 'SIGNAL');
    if (isProblem(broadcast)) return broadcast;
    return { key: wireKey(partition.number, broadcast.key), tenantId: broadcast.value.tenantId };
  },
};
