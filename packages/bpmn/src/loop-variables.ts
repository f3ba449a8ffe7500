/** Finds a `forEach` whose result depends on whether one pass sees what another has written, and which does not say so. */
import type { ForEachOptions } from './options.ts';
import { inScope } from './overlapping-runs.ts';
import type { Element, Step } from './steps.ts';
import { warn } from './warn.ts';

/** What handlers write is not known here, so each sequential loop counts. */
export function warnOfUnsharedVariables(id: string, options: ForEachOptions<string, string, string>, body: readonly Step[]): void {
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
  warn(
    'millrace-loop-variables',
    `The forEach '${id}' is parallel, so a pass may compute '${updated}' without the changes of the others. Set sequential: true, or collect the values with output and combine them after the loop`,
  );
}

/** The variables that a script computes from their former value. */
function updatedByScripts(steps: readonly Step[]): string[] {
  return inScope(steps).flatMap(({ element, body }) => {
    if (body) return updatedByScripts(body).filter((name) => !element.detail || sharedBy(element).includes(name));
    const { expression, resultVariable } = element.extensions?.find((one) => one?.tag === 'zeebe:script')?.attributes ?? {};
    return resultVariable !== undefined && expression?.split(/[^\p{L}\p{N}_.]+/u).includes(resultVariable) ? [resultVariable] : [];
  });
}

function sharedBy(loop: Element): (string | undefined)[] {
  const isolation = loop.extensions?.find((one) => one?.tag === 'millrace:isolatePasses');
  return isolation?.children.map((child) => (typeof child === 'string' ? undefined : child.attributes['name'])) ?? [];
}
