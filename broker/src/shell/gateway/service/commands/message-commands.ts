/** Publishes and correlates messages. The responses have the position of the command. */

import {
  CorrelateMessageRequest,
  CorrelateMessageResponse,
  PublishMessageRequest,
  PublishMessageResponse,
} from '@millrace/proto/v1/commands';
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { EARLY_LEVEL, messageCorrelation } from '../../../../core/protocol/values/message.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { callDigestOf } from '../requests/input-digest.ts';
import { positionToken } from '../requests/position-token.ts';
import { refuse } from '../requests/refusal.ts';
import { checkedTenant, checkedVariables } from '../requests/request-fields.ts';
import { isRepeat, requestIdRefusal, withRequestId } from '../requests/request-id.ts';
import { publishMessage } from './publish-message.ts';

/** Publishes a message like PublishMessage of the gateway. */
export const publish: CommandRpc<PublishMessageRequest, PublishMessageResponse> = {
  name: 'v1.PublishMessage',
  operation: operations.publishMessage,
  codec: commandCodec(PublishMessageRequest, PublishMessageResponse),
  routingKeyOf: ({ message }) => message?.correlationKey ?? '',
  keepsSealed: () => true,
  prepare({ message, requestId, bufferForOpen }, context) {
    const refusal = requestIdRefusal(requestId);
    if (refusal !== undefined) return refusal;
    if (message === undefined) return refuse(status.INVALID_ARGUMENT, 'the field "message" is missing');
    const prepared = publishMessage.prepare(message, context);
    if (isProblem(prepared)) return prepared;
    const isEarly = bufferForOpen === true && message.timeToLive <= 0n && (context.cluster.upgrade?.level ?? 0) >= EARLY_LEVEL;
    if (prepared.valueType !== 'MESSAGE') return prepared;
    const { name, correlationKey, variables } = prepared.value;
    const command = isEarly ? { ...prepared, value: { ...prepared.value, openAt: 0 } } : prepared;
    return withRequestId(command, requestId, `${name}\n${correlationKey}`, variables);
  },
  respond(record, partition, _context, _request, position) {
    const published = expectRecord(record, 'MESSAGE');
    if (isProblem(published)) return published;
    return {
      messageKey: wireKey(partition.number, published.key),
      tenantId: published.value.tenantId,
      repeated: isRepeat(record),
      positions: [positionToken(partition, position)],
    };
  },
};

/** Correlates a message at once. The response names the first instance that received it. */
export const correlate: CommandRpc<CorrelateMessageRequest, CorrelateMessageResponse> = {
  name: 'v1.CorrelateMessage',
  operation: operations.correlateMessage,
  codec: commandCodec(CorrelateMessageRequest, CorrelateMessageResponse),
  routingKeyOf: ({ correlationKey }) => correlationKey,
  keepsSealed: () => true,
  prepare(request, context) {
    const refusal = requestIdRefusal(request.requestId);
    if (refusal !== undefined) return refusal;
    const tenantId = checkedTenant('CorrelateMessage', request.tenantId, context);
    if (isProblem(tenantId)) return tenantId;
    if (request.name === '') return refuse(status.INVALID_ARGUMENT, 'the name of the message is empty');
    const variables = checkedVariables(request.variables);
    if (isProblem(variables)) return variables;
    const { name, correlationKey } = request;
    const value = {
      ...messageCorrelation.codec.initial,
      name,
      correlationKey,
      variables,
      tenantId,
      requestId: request.requestId,
      inputDigest: callDigestOf(request.requestId, `${name}\n${correlationKey}`, variables),
    };
    return { valueType: 'MESSAGE_CORRELATION', intent: 'CORRELATE', key: -1, value };
  },
  respond(record, partition, _context, _request, position) {
    const correlated = expectRecord(record, 'MESSAGE_CORRELATION');
    if (isProblem(correlated)) return correlated;
    return {
      messageKey: wireKey(partition.number, correlated.value.messageKey),
      processInstanceKey: correlated.value.processInstanceKey,
      tenantId: correlated.value.tenantId,
      repeated: isRepeat(record),
      positions: [positionToken(partition, position)],
    };
  },
};
