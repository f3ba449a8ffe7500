/** Sends a generated call whose request is in its wire form. The contract decides about retries and waits. */
import { decodeMessage, type MessageDecoder } from '@millrace/proto/fast-reader';
import { encodeMessage, type MessageEncoder } from '@millrace/proto/fast-writer';
import { GatewayService } from '@millrace/proto/gateway';
import type { CallTraits, Transport } from '../calls/transport.ts';
import type { CallOptions } from '../options.ts';
import { POSITION_FIELD, type PositionToken, type Written } from '../values/position-token.ts';
import type { CallShape, Members } from './shapes.ts';

/** The options of the program, and what the calling method knows beyond the contract. */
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

/** For the responses of Zeebe's service. They have no member for positions, so Millrace sends these as metadata. */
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
  // A copy with one more member takes V8 longer than to decode the answer.
  return Object.assign(answer, { positions });
}

/** The fast encoder cuts a number that does not fit its field, so the caller must have checked the request. */
export function withFastWire<Q, A>(call: CallShape<Q, A>, request: MessageEncoder<Q>, response?: MessageDecoder<A>): CallShape<Q, A> {
  const responseDeserialize = response ? (bytes: Buffer) => decodeMessage(response, bytes) : call.method.responseDeserialize;
  return { ...call, method: { ...call.method, requestSerialize: (message) => encodeMessage(request, message), responseDeserialize } };
}

function isRepeatable({ method, idempotent, batch }: CallShape<never, unknown>, message: Members): boolean {
  // A second message with the same id is refused while the first is kept.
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
