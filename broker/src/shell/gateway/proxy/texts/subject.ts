/** Reads from a request what decides about its cluster. */
import type { PublishMessageRequest } from '@millrace/proto/gateway';
import type * as v1 from '@millrace/proto/v1/commands';
import { textOfMessage } from '../../../../core/protocol/text-owner.ts';
import type { CommandRpc } from '../../service/command-rpc.ts';
import { correlate, publish } from '../../service/commands/message-commands.ts';
import { publishMessage } from '../../service/commands/publish-message.ts';

export interface Subject {
  /** `creation`: a create or a conditional evaluation. */
  readonly kind: 'creation' | 'message' | 'correlation';
  /** Empty only for a message without a correlation key and an id. */
  readonly text: string;
  /** A message without an id. Any cluster can take it, unless it starts a process. */
  readonly isFree: boolean;
}

/** `routingKey` is that of the command in a cluster. In a fleet, a message also has its ids. */
export function subjectOf<Request, Response>(rpc: CommandRpc<Request, Response>, request: Request, routingKey: string): Subject {
  const known: object = rpc;
  if (known === publishMessage) return messageSubject(request as PublishMessageRequest, '');
  if (known === publish) {
    const { message, requestId } = request as v1.PublishMessageRequest;
    return messageSubject(message ?? { correlationKey: '', messageId: '' }, requestId);
  }
  if (known === correlate) {
    const correlation = request as v1.CorrelateMessageRequest;
    return { kind: 'correlation', text: textOfMessage(correlation), isFree: correlation.requestId === '' };
  }
  return { kind: 'creation', text: routingKey, isFree: false };
}

function messageSubject(message: Pick<PublishMessageRequest, 'correlationKey' | 'messageId'>, requestId: string): Subject {
  const { correlationKey, messageId } = message;
  const text = textOfMessage({ correlationKey, messageId, requestId });
  return { kind: 'message', text, isFree: messageId === '' && requestId === '' };
}
