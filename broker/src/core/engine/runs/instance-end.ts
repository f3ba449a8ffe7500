/** What the end of a process instance means for its run: the undo of its steps, its reserved id, and the next run of its sequence. */
import type { InstanceEndHooks, Processing } from '../processing/processing.ts';
import { keepId } from './reserved-ids.ts';
import { passTurn } from './sequences.ts';
import { releaseBusinessId } from './stray-instances.ts';
import { beginUndo } from './undo.ts';

export const instanceEnd: InstanceEndHooks = {
  completed(p, key) {
    keepId(p, key);
    makeWay(p, key);
  },
  defersTermination: beginUndo,
  terminating: keepId,
  terminated: makeWay,
};

/** Lets the next run of the sequence begin, and another instance take the business id. */
function makeWay(p: Processing, key: number): void {
  passTurn(p, key);
  releaseBusinessId(p, key);
}
