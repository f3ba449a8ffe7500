/**
 * Keeps an instance from moving to another partition while it has follow-up commands in the log. Those did not fit into their engine step,
 * the state does not show them, and they would be left behind.
 *
 * The command INSTANCE_MOVE CONTINUE freezes the instance. It is appended behind all follow-ups that existed when it became due. A later
 * follow-up postpones the move, which invalidates a CONTINUE that is already in the log.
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
  // Instances that old releases have called have not stored their root, so the chain is walked.
  for (let root = sizes.rootOf(instanceKey); ;) {
    const caller = elements.get(root)?.parentProcessInstanceKey ?? NO_KEY;
    if (caller < 0) return root;
    root = caller;
  }
}
