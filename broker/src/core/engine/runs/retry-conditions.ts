/** The condition of a retry. The engine checks it for an open run, and the gateway for one that has ended. */
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { RunState } from '../../protocol/values/run.ts';

/** Without `ifStates`, any state will do. */
export function refuseRetry(state: RunState, ifStates: readonly RunState[]): Rejection | undefined {
  if (ifStates.length === 0 || ifStates.includes(state)) return undefined;
  const [wanted, found] = [ifStates.join(' or ').toLowerCase(), state.toLowerCase()];
  return rejection('INVALID_STATE', `Expected to retry a run that is ${wanted}, but it is ${found}: nothing was changed`);
}
