/** PublishMessage: publishes a message. The broker keeps it for its time to live. */

import { PublishMessageRequest, PublishMessageResponse } from '@millrace/proto/gateway';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { message } from '../../../../core/protocol/values/message.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { checkedTenant, checkedVariables, durationMs } from '../requests/request-fields.ts';

/** The correlation key chooses the partition. An empty name is allowed, as in Zeebe. */
export const publishMessage: CommandRpc<PublishMessageRequest, PublishMessageResponse> = {
  name: 'PublishMessage',
  operation: operations.publishMessage,
  codec: commandCodec(PublishMessageRequest, PublishMessageResponse),
  routingKeyOf: ({ correlationKey }) => correlationKey,
  keepsSealed: () => true,
  prepare(request, context) {
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    const tenantId = checkedTenant('PublishMessage', request.tenantId, context);
    if (isProblem(tenantId)) return tenantId;
    const value = {
      ...message.codec.initial,
      name: request.name,
      correlationKey: request.correlationKey,
      timeToLive: durationMs(request.timeToLive),
      variables,
      messageId: request.messageId,
      tenantId,
    };
    return { valueType: 'MESSAGE', intent: 'PUBLISH', key: -1, value };
  },
  respond(record, partition) {
    const published = expectRecord(record, 'MESSAGE');
    if (isProblem(published)) return published;
    return { key: wireKey(partition.number, published.key), tenantId: published.value.tenantId };
  },
};
