/**
 * Commands that did not fit into a step wait in the log, and the state does not show them. An instance must not leave them
 * behind. CONTINUE is appended behind all that were left before it became due, and a later one makes it void.
 */
import { counterOfKey, NO_KEY } from '../../../protocol/key.ts';
import type { AnyCommand } from '../../../protocol/record.ts';
import type { Processing } from '../../processing/processing.ts';
import type { State } from '../../state/state.ts';

/** Postpones the moves of the instances for which a step leaves commands. */
export function postponeMoves(p: Processing, followUps: readonly AnyCommand[]): void {
  const instances = new Set(followUps.map((command) => instanceOf(p.state, command)));
  for (const root of new Set(Array.from(instances, (key) => rootOf(p.state, key)))) {
    const row = p.state.moves.departureOf(root);
    if (row?.phase === 'WAITING') p.emit('INSTANCE_MOVE', 'POSTPONED', counterOfKey(row.value.moveKey), {});
  }
}

function instanceOf(state: State, command: AnyCommand): number {
  const { key } = command;
  if (command.valueType === 'JOB') return state.jobs.get(key)?.value.processInstanceKey ?? NO_KEY;
  if (command.valueType === 'CONDITIONAL_SUBSCRIPTION') return state.conditionalSubscriptions.get(key)?.value.processInstanceKey ?? NO_KEY;
  // A called instance may not have begun yet.
  if (command.valueType === 'PROCESS_INSTANCE' && command.value.parentProcessInstanceKey >= 0)
    return command.value.parentProcessInstanceKey;
  return 'processInstanceKey' in command.value ? counterOfKey(BigInt(command.value.processInstanceKey)) : -1;
}

/** The instance at the top of a chain of calls. */
export function rootOf({ sizes, elements }: State, instanceKey: number): number {
  // Calls from before the first feature level have not noted their root.
  for (let root = sizes.rootOf(instanceKey); ;) {
    const caller = elements.get(root)?.parentProcessInstanceKey ?? NO_KEY;
    if (caller < 0) return root;
    root = caller;
  }
}
