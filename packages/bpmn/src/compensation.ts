/**
 * Checks the compensation in a process that was built in code, and rejects compensation that would undo nothing, never run, or lack its
 * variables. A "step" is an element of the builder, a "block" is a process or sub-process, and a "pass" is one iteration of a `forEach`.
 */
import type { Boundary, Step } from './steps.ts';

/** A compensation handler, as seen from a block around it. */
interface Handler {
  readonly id: string;
  /** The step of that block which has the handler or contains it. */
  readonly activity: string;
  /** Why a `compensate` of that block cannot run it, and the remedy. */
  readonly obstacle?: string;
}

/** The handlers of some steps, and of the blocks in them. Those of an event sub-process end with it. */
export function handlersOf(steps: readonly Step[]): Handler[] {
  return steps.flatMap((step) => {
    const { element, boundaries = [], paths = [], loop, undo } = step;
    return [
      ...(undo ? [{ id: undo.event.id, activity: element.id }] : []),
      ...handlersInside(step),
      ...boundaries.flatMap(handlersBehind),
      ...paths.flatMap((path) => handlersOf(path.steps)),
      ...repeated(element.id, loop?.steps ?? []),
    ];
  });
}

function handlersInside({ element: { id, detail }, body = [], trigger }: Step): Handler[] {
  const obstacle = `the variables of a pass of '${id}' are gone by then. Attach the handler to '${id}' itself, or compensate only inside the pass`;
  return trigger ? [] : handlersOf(body).map((handler) => ({ ...handler, activity: id, ...(detail && { obstacle }) }));
}

function handlersBehind({ event, isInterrupting, steps }: Boundary): Handler[] {
  return isInterrupting || !(event.message ?? event.signal) ? handlersOf(steps) : repeated(event.id, steps);
}

function repeated(id: string, steps: readonly Step[]): Handler[] {
  const obstacle = `'${id}' repeats its step, and each run of the handler would see the variables of the last round. Attach it to a subProcess around '${id}', or compensate only in a subProcess inside`;
  return handlersOf(steps).map((handler) => ({ obstacle, ...handler }));
}

/** Throws RangeError for such compensation in the steps of a process. */
export function refuseFaultyCompensation(steps: readonly Step[]): void {
  const declared = new Set<string>();
  const used = new Set<string>();
  /** `before`: the handlers whose steps may have completed when these steps begin. `all`: those of the whole block. */
  const check = (sequence: readonly Step[], before: readonly Handler[], all: readonly Handler[]): void => {
    const done = [...before];
    for (const step of sequence) {
      const { element, boundaries = [], body, paths = [], loop, undo, trigger } = step;
      if (step.compensates) for (const { id } of reachedBy(step, done)) used.add(id);
      if (body) checkBlock(body, trigger ? handlersOf(sequence) : []);
      if (undo) checkHandler(undo);
      if (loop) check(loop.steps, [...done, ...handlersOf([step])], all);
      const isConcurrent = element.tag === 'parallelGateway' || element.tag === 'inclusiveGateway';
      for (const path of paths) check(path.steps, isConcurrent ? all : done, all);
      const beside = boundaries.filter(({ isInterrupting }) => !isInterrupting).flatMap(handlersBehind);
      for (const one of boundaries) check(one.steps, one.isInterrupting ? [...done, ...handlersInside(step), ...beside] : all, all);
      done.push(...handlersOf([step]));
    }
  };
  const checkBlock = (block: readonly Step[], outer: readonly Handler[]) => check(block, outer, [...outer, ...handlersOf(block)]);
  const checkHandler = ({ event, steps: own }: NonNullable<Step['undo']>): void => {
    const [inner] = handlersOf(own);
    if (inner) throw new RangeError(`Expected no onCompensate inside the handler '${event.id}', but got '${inner.id}'`);
    declared.add(event.id);
    checkBlock(own, []);
  };
  checkBlock(steps, []);
  const idle = [...declared].find((id) => !used.has(id));
  if (idle !== undefined)
    throw new RangeError(
      `Expected a compensate that can run the handler '${idle}' after its step, but there is none. That of a caller does not reach it: attach onCompensate to the callActivity`,
    );
}

function reachedBy({ element: { id }, compensates }: Step, done: readonly Handler[]): readonly Handler[] {
  const named = compensates?.activity;
  const reached = done.filter(({ activity }) => (named ?? activity) === activity);
  if (reached.length === 0)
    throw new RangeError(
      `Expected ${named === undefined ? 'a step' : `the step '${named}'`} with onCompensate before '${id}' in the same process or block, but there is none. A compensate inside a subProcess or forEach does not reach the steps around it`,
    );
  const barred = reached.find(({ obstacle }) => obstacle !== undefined);
  if (barred) throw new RangeError(`Expected '${id}' not to reach the handler '${barred.id}', because ${barred.obstacle}`);
  return reached;
}
