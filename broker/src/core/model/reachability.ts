/**
 * Finds the elements that a token can reach. An inclusive gateway waits for tokens that can reach
 * it. BPMN 2.0.2 section 13.4.3.
 */
import type { ExecutableElement, ExecutableProcess, SequenceFlow } from './executable.ts';

/**
 * Yields `starts` and all elements of their scope that can be reached from them, each once: by sequence flows, boundary
 * events and links. Paths end in front of `barriers`. It is lazy, so a search that ends early costs little.
 */
export function* reachableElements(
  starts: Iterable<ExecutableElement>,
  ...barriers: readonly (ExecutableElement | undefined)[]
): Generator<ExecutableElement> {
  const seen = new Set(barriers);
  for (const start of starts) {
    const open = [start];
    for (let element = open.pop(); element !== undefined; element = open.pop()) {
      if (seen.has(element)) continue;
      seen.add(element);
      yield element;
      for (const flow of element.outgoing) open.push(flow.target);
      for (const event of element.boundaryEvents) open.push(event);
      if (element.trigger?.kind === 'link' && element.trigger.target !== undefined) open.push(element.trigger.target);
    }
  }
}

export function parallelJoinsOf({ elements }: ExecutableProcess): readonly ExecutableElement[] {
  return [...elements.values()].filter(({ type, incoming }) => type === 'PARALLEL_GATEWAY' && incoming.length > 1);
}

/** The flows into a join that tokens can reach without passing it. Every condition is taken for possible. */
export function comingFlows(join: ExecutableElement, positions: readonly ExecutableElement[]): readonly SequenceFlow[] {
  const reached = new Set(reachableElements(positions, join));
  return join.incoming.filter(({ source }) => reached.has(source));
}
