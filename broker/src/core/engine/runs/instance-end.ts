/**
 * The hooks that the BPMN lifecycle calls when a process instance ends. If the instance is an enqueued job (a run), they undo its durable
 * steps first, keep or free its reserved id, and start the run that waits behind it.
 */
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
