/**
 * Checks how a `forEach` (a multi-instance sub-process) uses variables. It finds loops whose result depends on whether one "pass", or
 * iteration, sees what another has written. The option `shared` lists the variables that a pass writes outside of itself.
 */
import type { ForEachOptions } from './options.ts';
import { inScope } from './overlapping-runs.ts';
import type { Element, Step } from './steps.ts';
import { warn } from './warn.ts';

/** Throws RangeError for updates that parallel passes would lose. What handlers write is not known here, so each sequential loop warns. */
export function checkLoopVariables(id: string, options: ForEachOptions<string, string, string>, body: readonly Step[]): void {
  const reaction: string = options.lostUpdates ?? 'refuse';
  if (reaction !== 'warn' && reaction !== 'refuse')
    throw new RangeError(`Expected lostUpdates of '${id}' to be 'warn' or 'refuse', but got ${JSON.stringify(reaction)}`);
  if (options.sequential) {
    if (options.shared !== undefined) return;
    return warn(
      'millrace-loop-variables',
      `The forEach '${id}' has no option shared, so a pass hands on only the variables that are set before the loop, or read by an expression outside it. List what the passes build up in shared, or write shared: [] to keep all in its pass`,
    );
  }
  // A script reads when it begins and writes when it ends, so `shared` does not keep parallel passes from overwriting each other.
  const leaves = (name: string): boolean =>
    options.shared?.includes(name) ?? (name !== options.element && name !== options.output?.element);
  const updated = updatedByScripts(body).find(leaves);
  if (updated === undefined) return;
  const message = `The forEach '${id}' is parallel, so a pass may compute '${updated}' without the changes of the others. Set sequential: true, or collect the values with output and combine them after the loop. If the variable belongs to the pass, list only the others in shared`;
  if (reaction === 'refuse') throw new RangeError(message);
  warn('millrace-loop-variables', message);
}

/** The variables that a script task computes from their own former value, except those that an earlier step of the pass has set. */
function updatedByScripts(steps: readonly Step[], given: ReadonlySet<string> = new Set()): string[] {
  const own = new Set(given);
  return inScope(steps).flatMap((step) => {
    const { element, body } = step;
    if (body) return updatedByScripts(body, own).filter((name) => !element.detail || sharedBy(element).includes(name));
    const { expression = '', resultVariable } = element.extensions?.find((one) => one?.tag === 'zeebe:script')?.attributes ?? {};
    if (resultVariable === undefined || own.has(resultVariable)) return [];
    const paths = expression.replace(/"(?:[^"\\]|\\.)*"/g, ' ').split(/[^\p{L}\p{N}_.]+/u);
    if (paths.some((path) => path.split('.')[0] === resultVariable)) return [resultVariable];
    // A step in a branch may not run.
    if (steps.includes(step)) own.add(resultVariable);
    return [];
  });
}

function sharedBy(loop: Element): (string | undefined)[] {
  const isolation = loop.extensions?.find((one) => one?.tag === 'millrace:isolatePasses');
  return isolation?.children.map((child) => (typeof child === 'string' ? undefined : child.attributes['name'])) ?? [];
}
