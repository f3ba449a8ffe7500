/**
 * Keeps one process instance from using up the memory of the broker. Loops, forks and calls multiply what a small request
 * has brought. An instance above a limit gets an incident wherever it would grow further.
 */

import { type Failure, failure } from './element-context.ts';
import type { Processing } from './processing.ts';

/** Returns why an instance must not grow; undefined if it may. `moreElements` are about to be added. */
export function sizeProblem(p: Processing, instanceKey: number, moreElements = 0): Failure | undefined {
  const { elements } = p.state.sizes.of(instanceKey);
  const { instanceElementsMax } = p.state.partition.configuration;
  if (elements + moreElements <= instanceElementsMax) return bytesProblem(p, instanceKey, 0);
  return failure(
    'UNKNOWN',
    `Expected a process instance with at most ${instanceElementsMax} active elements, those of called instances included, but it needs more. Resolve this incident when some have ended, make the loop sequential, or start the brokers with a higher --instance-elements-max.`,
  );
}

/** The part of {@link sizeProblem} about variables. `moreBytes` are about to be added, or removed if negative. */
export function bytesProblem(p: Processing, instanceKey: number, moreBytes: number): Failure | undefined {
  const { instanceBytesMax } = p.state.partition.configuration;
  if (p.state.sizes.of(instanceKey).bytes + moreBytes <= instanceBytesMax) return undefined;
  return failure(
    'MESSAGE_SIZE_EXCEEDED',
    `Expected a process instance with at most ${instanceBytesMax} bytes of variables, those of called instances included, but it needs more. Keep large data outside of the process, make variables smaller, or start the brokers with a higher --instance-variables-mib.`,
  );
}
