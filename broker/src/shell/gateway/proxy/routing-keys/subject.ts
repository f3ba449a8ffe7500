/** Reads the *routing key* of a request: the id, sequence name or correlation key whose hash decides which cluster of a fleet gets it. */
import type { PublishMessageRequest } from '@millrace/proto/gateway';
import type * as v1 from '@millrace/proto/v1/commands';
import type { EnqueueJobRequest } from '@millrace/proto/v1/jobs';
import { routingKeyOfMessage } from '../../../../core/protocol/routing-key-owner.ts';
import { LASTING_PART } from '../../../../core/protocol/values/lasting-request.ts';
import type { RunCommand } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { correlate, publish } from '../../service/commands/message-commands.ts';
import { publishMessage } from '../../service/commands/publish-message.ts';
import { runById } from '../../service/commands/run-commands.ts';
import type { CommandRpc } from '../../service/context/command-rpc.ts';
import { commandIdOf } from '../../service/enqueue/enqueue-command.ts';
import { enqueueItem, enqueueOne } from '../../service/enqueue/enqueue-jobs.ts';

export interface Subject {
  /** `creation`: a create or a conditional evaluation. */
  readonly kind: 'creation' | 'message' | 'correlation';
  /** Empty only for a message without a correlation key and an id. */
  readonly routingKey: string;
  /** A message without an id. Any cluster can take it, unless it starts a process. */
  readonly isFree: boolean;
  /**
   * The routing key is a run's id or sequence, and the call also has a request id that is remembered beyond the run. One cluster may have
   * answered that request while another holds the routing key.
   */
  readonly isLasting?: boolean;
}

/** `routingKey`: the one by which a cluster chooses the partition. For a message it is computed here, as its ids count in a fleet, too. */
export function subjectOf<Request, Response>(rpc: CommandRpc<Request, Response>, request: Request, routingKey: string): Subject {
  const known: object = rpc;
  if (known === publishMessage) return messageSubject(request as PublishMessageRequest, '');
  if (known === publish) {
    const { message, requestId } = request as v1.PublishMessageRequest;
    return messageSubject(message ?? { correlationKey: '', messageId: '' }, requestId);
  }
  if (known === correlate) {
    const correlation = request as v1.CorrelateMessageRequest;
    return { kind: 'correlation', routingKey: routingKeyOfMessage(correlation), isFree: correlation.requestId === '' };
  }
  return { kind: 'creation', routingKey, isFree: false, isLasting: runRequestIdOf(known, request).endsWith(LASTING_PART) };
}

function runRequestIdOf(rpc: object, request: unknown): string {
  if (rpc === enqueueOne || rpc === enqueueItem) return commandIdOf(request as EnqueueJobRequest);
  return rpc === runById ? (request as RunCommand).requestId : '';
}

function messageSubject(message: Pick<PublishMessageRequest, 'correlationKey' | 'messageId'>, requestId: string): Subject {
  const { correlationKey, messageId } = message;
  const ofMessage = routingKeyOfMessage({ correlationKey, messageId, requestId });
  return { kind: 'message', routingKey: ofMessage, isFree: messageId === '' && requestId === '' };
}
