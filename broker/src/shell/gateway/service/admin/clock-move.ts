/** Moves the clock of a broker that was started with `--clock controlled`. */

import type { PinClockResponse } from '@millrace/proto/v1/commands';
import type { PositionToken } from '@millrace/proto/v1/position';
import type { Problem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { ClockControl, ClockMove, GatewayContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { submitAll } from '../dispatch/command-batch.ts';
import { operations } from '../operations/operations.ts';
import { positionToken } from '../requests/position-token.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { answersOf } from '../routing/scatter.ts';

const OPERATIONS = { PIN: operations.pinClock, ADVANCE: operations.advanceClock, RESET: operations.resetClock };

/**
 * Moves the clock, and resolves when every partition has recorded the move. A partition that takes
 * no commands at the moment is left out of the positions.
 */
export async function moveClock(move: ClockMove, context: GatewayContext, requester: Requester): Promise<PinClockResponse | Refusal> {
  const { clock, clockControl } = context;
  if (clockControl === undefined)
    return refuse(status.FAILED_PRECONDITION, 'the clock cannot be moved: start the broker with --clock controlled');
  const problem = applyMove(clockControl, move);
  if (problem !== undefined) return refuse(status.INVALID_ARGUMENT, problem.problem);
  const recordMove: CommandRpc<number, PositionToken> = {
    name: 'MoveClock',
    operation: OPERATIONS[move.kind],
    prepare: (time) => ({ valueType: 'CLOCK', intent: move.kind, key: -1, value: { time } }),
    respond: (_record, partition, _context, _time, position) => positionToken(partition, position),
  };
  const replies = await submitAll(recordMove, clock.nowMs(), context, requester);
  return { timeMs: BigInt(clock.nowMs()), positions: answersOf(replies) };
}

export function applyMove(control: ClockControl, move: ClockMove): Problem | undefined {
  if (move.kind === 'PIN') return control.pin(move.atMs);
  if (move.kind === 'ADVANCE') return control.advance(move.byMs);
  control.reset();
  return undefined;
}
