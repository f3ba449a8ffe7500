/**
 * Keeps overlapping executions ("runs") of one branch of a process apart. A BPMN join takes any token of its scope, so it would mix the
 * tokens of different executions. A branch that contains a join is therefore wrapped in a sub-process, which gives each its own scope.
 */
import { isConnected } from './endings.ts';
import type { Boundary, Element, Step } from './steps.ts';

/**
 * The steps of the branch, in a sub-process if they need one. Throws RangeError if they contain a `compensate`, which could not reach the
 * steps outside of that sub-process.
 */
export function separateRuns(ownerId: string, steps: readonly Step[], unnamed: (tag: string, id: string) => Element): readonly Step[] {
  const all = inScope(steps);
  const split = all.find(isJoined);
  // A misplaced event sub-process must still be refused.
  if (split === undefined || steps[0]?.trigger) return steps;
  if (all.some(({ compensates }) => compensates))
    throw new RangeError(
      `Expected '${split.element.id}' inside a subProcess, because a branch of '${ownerId}' compensates, and several runs of it would meet at the join`,
    );
  // A terminate end event must still end the outer scope, so an error leads to it from the sub-process.
  const boundaries: Boundary[] = [];
  const leaving = (sequence: readonly Step[]): Step[] =>
    sequence.map((step) => {
      const { tag, id, detail } = step.element;
      if (tag === 'endEvent' && detail) {
        const error = { code: `terminate:${id}` };
        boundaries.push({ event: { ...unnamed('boundaryEvent', `${id}-catch`), error }, isInterrupting: true, steps: [step] });
        return { element: { ...unnamed('endEvent', `${id}-throw`), error } };
      }
      const inside = <Branch extends Pick<Boundary, 'steps'>>(branch: Branch): Branch => ({ ...branch, steps: leaving(branch.steps) });
      const { paths, boundaries: own, loop } = step;
      return {
        ...step,
        ...(paths && { paths: paths.map(inside) }),
        ...(own && { boundaries: own.map(inside) }),
        ...(loop && { loop: inside(loop) }),
      };
    });
  return [{ element: unnamed('subProcess', `${ownerId}-run`), body: leaving(steps), boundaries }];
}

/** The steps with those of their branches, but not those of sub-processes. */
export function inScope(steps: readonly Step[]): Step[] {
  return steps.flatMap((step) => {
    const { paths = [], boundaries = [], loop } = step;
    return [step, ...[...paths, ...boundaries, ...(loop ? [loop] : [])].flatMap((branch) => inScope(branch.steps))];
  });
}

function isJoined({ element: { tag }, paths = [] }: Step): boolean {
  return (tag === 'parallelGateway' || tag === 'inclusiveGateway') && paths.filter(({ steps }) => isConnected(steps)).length > 1;
}
