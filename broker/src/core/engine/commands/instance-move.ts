/**
 * Processors of INSTANCE_MOVE. A move takes a running root instance, with all that it has called, from a source partition to a target
 * partition, where it gets new keys.
 *
 * At the source, clients start a move with MOVE, try it out with CHECK and call it off with CANCEL, and CONTINUE does what is due. The
 * target takes or refuses the instance in IMPORT, and reports that to the source with CONCLUDE. REMIND tells the target of a message that
 * was offered to the old address. The README of the engine has the whole protocol.
 */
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
