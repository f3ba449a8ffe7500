/**
 * Sends a unary call whose request is already in wire form. Its description, generated from the .proto files, says whether it may be
 * retried and how long the gateway may hold it.
 */
import { decodeMessage, type MessageDecoder } from '@millrace/proto/fast-reader';
import { encodeMessage, type MessageEncoder } from '@millrace/proto/fast-writer';
import { GatewayService } from '@millrace/proto/gateway';
import type { CallTraits, Transport } from '../calls/transport.ts';
import type { CallOptions } from '../options.ts';
import { POSITION_FIELD, type PositionToken, type Written } from '../values/position-token.ts';
import type { CallShape, Members } from './shapes.ts';

/** The caller's options, and traits of the call that its generated description does not have. */
interface Sending extends Omit<CallTraits, 'idempotent'> {
  readonly options?: CallOptions | undefined;
}

export function sendCall<Q, A>(
  transport: Transport,
  call: CallShape<Q, A>,
  request: NoInfer<Q>,
  { options, waitMs, failed, answered }: Sending = {},
): Promise<A> {
  const message = request as Members;
  const traits = { idempotent: isRepeatable(call, message), waitMs: waitMs ?? waitOf(call, message), failed, answered };
  return transport.unary(call.method, request, traits, options);
}

/**
 * Sends a call of Zeebe's service, and adds the log positions at which the command was written. Zeebe's responses have no field for them,
 * so Millrace sends them as trailing metadata.
 */
export async function sendWithTrailer<Q, A extends object>(
  transport: Transport,
  call: CallShape<Q, A>,
  request: NoInfer<Q>,
  options?: CallOptions,
): Promise<A & Written> {
  let positions: readonly PositionToken[] = [];
  const answered: CallTraits['answered'] = ({ trailer }) => {
    positions = trailer.get(POSITION_FIELD).flatMap((value) => tokenOf(String(value)));
  };
  const answer = await sendCall(transport, call, request, { options, answered });
  // Mutate the response, because copying it takes V8 longer than decoding it did.
  return Object.assign(answer, { positions });
}

/** Makes a call use the fast encoder and decoder. That encoder silently truncates numbers, so the caller must have checked the request. */
export function withFastWire<Q, A>(call: CallShape<Q, A>, request: MessageEncoder<Q>, response?: MessageDecoder<A>): CallShape<Q, A> {
  const responseDeserialize = response ? (bytes: Buffer) => decodeMessage(response, bytes) : call.method.responseDeserialize;
  return { ...call, method: { ...call.method, requestSerialize: (message) => encodeMessage(request, message), responseDeserialize } };
}

function isRepeatable({ method, idempotent, batch }: CallShape<never, unknown>, message: Members): boolean {
  // Repeating is safe with a message id and a time to live, because the broker refuses a duplicate while the first is buffered.
  if (method === GatewayService.publishMessage) return message['messageId'] !== '' && Number(message['timeToLive']) > 0;
  if (idempotent !== 'byRequestId') return idempotent;
  return batch === undefined ? hasRequestId(message) : (message[batch] as readonly Members[]).every(hasRequestId);
}

function hasRequestId({ requestId }: Members): boolean {
  return requestId !== '';
}

function waitOf({ wait }: CallShape<never, unknown>, message: Members): number {
  return wait === undefined ? 0 : Math.max(0, Number(message[wait.wireName])) || wait.defaultMs;
}

function tokenOf(text: string): PositionToken[] {
  const [partitionId, position] = text.split('=');
  return position === undefined ? [] : [{ partitionId: Number(partitionId), position }];
}
