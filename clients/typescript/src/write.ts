/**
 * Sends commands of Zeebe's service. Their answers have no member for positions, so Millrace sends
 * them as metadata.
 */
import type { CallOptions } from './options.ts';
import { POSITION_FIELD, type PositionToken, type Written } from './position-token.ts';
import type { CallTraits, Method, Transport } from './transport.ts';

/** Sends a command, and resolves with its answer and the position where it was written. */
export async function write<Q, A extends object>(
  transport: Transport,
  method: Method<Q, A>,
  request: Q,
  { idempotent, waitMs = 0 }: Omit<CallTraits, 'answered'>,
  options?: CallOptions,
): Promise<A & Written> {
  let positions: readonly PositionToken[] = [];
  const answered: CallTraits['answered'] = ({ trailer }) => {
    positions = trailer.get(POSITION_FIELD).flatMap((value) => tokenOf(String(value)));
  };
  const answer = await transport.unary(method, request, { idempotent, waitMs, answered }, options);
  // A copy with one more member takes V8 longer than to decode the answer.
  return Object.assign(answer, { positions });
}

function tokenOf(text: string): PositionToken[] {
  const [partitionId, position] = text.split('=');
  return position === undefined ? [] : [{ partitionId: Number(partitionId), position }];
}
