/** Processors of INSTANCE_MOVE. The README of the engine explains the protocol. */
import { cancelMove, checkMove, concludeMove, continueMove, startMove } from '../move/source.ts';
import { remind } from '../move/subscriptions.ts';
import { importInstance } from '../move/target.ts';
import type { Processors } from '../processing.ts';

export const instanceMoveCommands: Processors<'INSTANCE_MOVE'> = {
  MOVE: startMove,
  CHECK: checkMove,
  CANCEL: cancelMove,
  CONTINUE: continueMove,
  CONCLUDE: concludeMove,
  IMPORT: importInstance,
  REMIND: remind,
};
