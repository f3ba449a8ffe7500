/** Checks a process that was built in code for a parallel join that would wait for ever, because one of its branches can end before it. */
import type { Path, Step } from './steps.ts';
import { warn } from './warn.ts';

/** What can become of the token that enters some steps. */
interface Fates {
  readonly arrives: boolean;
  /** The id of an end event that can consume the token while the rest of the scope goes on. */
  readonly endsAt: string | undefined;
}

const ARRIVES: Fates = { arrives: true, endsAt: undefined };

/** Throws RangeError for the first such join, or warns of each. */
export function checkJoins(steps: readonly Step[], reaction = 'refuse'): void {
  if (reaction !== 'warn' && reaction !== 'refuse')
    throw new RangeError(`Expected endlessJoins to be 'warn' or 'refuse', but got ${JSON.stringify(reaction)}`);
  for (const { gateway, end } of endlessJoins(steps)) {
    const message = `Expected each branch of '${gateway}' to reach its join, but one can end at '${end}', and the instance would wait for ever. Write end('${end}', { terminate: true }), or let the branch go on`;
    if (reaction === 'refuse') throw new RangeError(message);
    warn('millrace-endless-join', message);
  }
}

/** `isRescuedAround`: a timer, a message or another path will end the scope anyway. */
function* endlessJoins(steps: readonly Step[], isRescuedAround = false): Generator<{ readonly gateway: string; readonly end: string }> {
  const isInterrupted = steps.some(({ trigger }) => trigger?.isInterrupting && !trigger.event.error);
  for (const step of steps) {
    const { element, boundaries = [], body = [], paths = [], loop, undo, trigger } = step;
    // A scope is interrupted only once, so no other event sub-process can end the body of an interrupting one.
    const isRescued = isRescuedAround || (isInterrupted && !trigger?.isInterrupting);
    const isParallel = element.tag === 'parallelGateway';
    const isStopped = isRescued || (isParallel && paths.some((path) => alwaysStops(path.steps)));
    const joined = isParallel ? paths.filter((path) => isConnected(path.steps)) : [];
    const end = joined.length < 2 ? undefined : anyOf(joined.map((path) => fatesOf(path.steps))).endsAt;
    if (end !== undefined && !isStopped) yield { gateway: element.id, end };
    const isCancelled = boundaries.some(({ event, isInterrupting, steps: own }) => !event.error && (isInterrupting || alwaysStops(own)));
    yield* endlessJoins(body, isRescued || isCancelled);
    // A compensation handler may run after the scopes around its step have ended, so their timers and messages cannot end it.
    if (undo) yield* endlessJoins(undo.steps);
    for (const branch of [...possible(step), ...boundaries, ...(loop ? [loop] : [])]) yield* endlessJoins(branch.steps, isStopped);
  }
}

/** Whether a sequence flow leaves the steps. */
export function isConnected(steps: readonly Step[]): boolean {
  const last = steps.at(-1);
  return last?.paths?.some((path) => isConnected(path.steps)) ?? last?.element.tag !== 'endEvent';
}

/** Whether the steps always terminate their scope or throw an error. Those that can get stuck on the way do not. */
function alwaysStops(steps: readonly Step[]): boolean {
  const { arrives, endsAt } = fatesOf(steps);
  return !arrives && endsAt === undefined && endlessJoins(steps).next().done === true;
}

function fatesOf(steps: readonly Step[]): Fates {
  const all = steps.map(fatesOfStep);
  return { arrives: all.every(({ arrives }) => arrives), endsAt: anyOf(all).endsAt };
}

function anyOf(all: readonly Fates[]): Fates {
  return { arrives: all.some(({ arrives }) => arrives), endsAt: all.find(({ endsAt }) => endsAt !== undefined)?.endsAt };
}

function fatesOfStep(step: Step): Fates {
  const { element, boundaries = [], paths, loop } = step;
  if (loop) return fatesOf(loop.steps);
  if (element.tag === 'endEvent') return { arrives: false, endsAt: element.detail || element.error ? undefined : element.id };
  if (paths === undefined) {
    // Scripts and decisions complete at once, and no user task throws.
    const waits = element.tag !== 'scriptTask' && element.tag !== 'businessRuleTask';
    const firing = boundaries.filter(
      ({ event, isInterrupting }) => waits && isInterrupting && !(event.error && element.tag === 'userTask'),
    );
    return anyOf([ARRIVES, ...firing.map((boundary) => fatesOf(boundary.steps))]);
  }
  const all = possible(step).map((path) => ({ ...fatesOf(path.steps), path }));
  const { arrives, endsAt } = anyOf(all);
  const certain = all.filter(({ path }) => element.tag === 'parallelGateway' || (element.tag === 'inclusiveGateway' && isAlways(path)));
  // One path that is sure to arrive or to stop the scope makes up for those that end.
  return { arrives, endsAt: certain.some((one) => one.endsAt === undefined) ? undefined : endsAt };
}

function isAlways({ condition }: Path): boolean {
  return condition?.slice(1).trim() === 'true';
}

/** The ways out of a gateway that its constant conditions leave open. */
function possible({ element, paths = [] }: Step): readonly Path[] {
  const open = paths.filter(({ condition }) => condition?.slice(1).trim() !== 'false');
  const always = open.findIndex(isAlways);
  if (always < 0) return open;
  return open.filter(({ isDefault }, at) => !isDefault && (at <= always || element.tag === 'inclusiveGateway'));
}
