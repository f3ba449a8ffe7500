/** Processors of INSTANCE_MOVE. The README of the engine explains the protocol. */
import { cancelMove, checkMove, concludeMove, continueMove, startMove } from '../fleet/move/source.ts';
import { remind } from '../fleet/move/subscriptions.ts';
import { importInstance } from '../fleet/move/target.ts';
import type { Processors } from '../processing/processing.ts';

export const instanceMoveCommands: Processors<'INSTANCE_MOVE'> = {
  MOVE: startMove,
  CHECK: checkMove,
  CANCEL: cancelMove,
  CONTINUE: continueMove,
  CONCLUDE: concludeMove,
  IMPORT: importInstance,
  REMIND: remind,
};
