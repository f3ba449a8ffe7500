/** Commands for messages, signals and conditional start events. */

import { broadcastSignal } from '../../../gateway/service/commands/broadcast-signal.ts';
import { evaluateConditional } from '../../../gateway/service/commands/evaluate-conditional.ts';
import { correlate } from '../../../gateway/service/commands/message-commands.ts';
import { publishMessage } from '../../../gateway/service/commands/publish-message.ts';
import { command, type Operation } from '../operation.ts';
import { document, integer, key, list, object, optional, text } from '../shape.ts';
import { tenantId } from './common-members.ts';

export const messageCommands: readonly Operation[] = [
  command({
    id: 'publishMessage',
    method: 'POST',
    path: '/messages/publication',
    summary: 'Publishes a message. The broker keeps it for timeToLive milliseconds if nothing waits for it.',
    rpc: publishMessage,
    body: object({
      name: text,
      correlationKey: optional(text),
      timeToLive: optional(integer),
      messageId: optional(text),
      variables: optional(document),
      tenantId,
    }),
    request: (body) => ({
      name: body.name,
      correlationKey: body.correlationKey ?? '',
      timeToLive: BigInt(body.timeToLive ?? 0),
      messageId: body.messageId ?? '',
      variables: body.variables ?? '',
      tenantId: body.tenantId ?? '',
    }),
    answer: object({ tenantId: text, messageKey: key }).schema,
    reply: (response) => ({ tenantId: response.tenantId, messageKey: response.key }),
  }),
  command({
    id: 'correlateMessage',
    method: 'POST',
    path: '/messages/correlation',
    summary: 'Correlates a message with one process instance at once. Refused if none waits for it.',
    rpc: correlate,
    body: object({ name: text, correlationKey: optional(text), variables: optional(document), tenantId }),
    request: (body) => ({
      name: body.name,
      correlationKey: body.correlationKey ?? '',
      variables: body.variables ?? '',
      tenantId: body.tenantId ?? '',
      requestId: '',
    }),
    answer: object({ tenantId: text, messageKey: key, processInstanceKey: key }).schema,
    reply: (response) => ({
      tenantId: response.tenantId,
      messageKey: response.messageKey,
      processInstanceKey: response.processInstanceKey,
    }),
  }),
  command({
    id: 'broadcastSignal',
    method: 'POST',
    path: '/signals/broadcast',
    summary: 'Broadcasts a signal to everything that waits for it.',
    rpc: broadcastSignal,
    body: object({ signalName: text, variables: optional(document), tenantId }),
    request: (body) => ({ signalName: body.signalName, variables: body.variables ?? '', tenantId: body.tenantId ?? '' }),
    answer: object({ tenantId: text, signalKey: key }).schema,
    reply: (response) => ({ tenantId: response.tenantId, signalKey: response.key }),
  }),
  command({
    id: 'evaluateConditionals',
    method: 'POST',
    path: '/conditionals/evaluation',
    summary: 'Creates an instance of every process whose conditional start event is true for the variables.',
    rpc: evaluateConditional,
    body: object({ variables: document, processDefinitionKey: optional(key), tenantId }),
    request: (body) => ({
      variables: body.variables,
      processDefinitionKey: body.processDefinitionKey,
      tenantId: body.tenantId ?? '',
    }),
    answer: object({
      conditionalEvaluationKey: key,
      tenantId: text,
      processInstances: list(object({ processDefinitionKey: key, processInstanceKey: key })),
    }).schema,
    reply: ({ conditionalEvaluationKey, tenantId: tenant, processInstances }) => ({
      conditionalEvaluationKey,
      tenantId: tenant,
      processInstances,
    }),
  }),
];
