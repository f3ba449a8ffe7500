/** Checks the `ifStates` precondition of a manual retry of a job. The engine uses it for an open run, the gateway for an ended one. */
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { RunState } from '../../protocol/values/run.ts';

/** Without `ifStates`, any state will do. */
export function refuseRetry(state: RunState, ifStates: readonly RunState[]): Rejection | undefined {
  if (ifStates.length === 0 || ifStates.includes(state)) return undefined;
  const [wanted, found] = [ifStates.join(' or ').toLowerCase(), state.toLowerCase()];
  return rejection('INVALID_STATE', `Expected to retry a run that is ${wanted}, but it is ${found}: nothing was changed`);
}
