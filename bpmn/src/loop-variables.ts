/** Finds a `forEach` whose result depends on whether one pass sees what another has written, and which does not say so. */
import type { ForEachOptions } from './options.ts';
import { inScope } from './overlapping-runs.ts';
import type { Step } from './steps.ts';
import { warn } from './warn.ts';

/** What handlers write is not known here, so each sequential loop counts. */
export function warnOfUnsharedVariables(id: string, options: ForEachOptions<string, string, string>, body: readonly Step[]): void {
  if (options.shared !== undefined) return;
  const updated = updatedByScripts(body).find((name) => name !== options.element && name !== options.output?.element);
  if (!options.sequential && updated === undefined) return;
  const cause = options.sequential
    ? 'a pass hands on only the variables that are set before the loop, or read by an expression outside it'
    : `each pass computes '${updated}' without the changes of the others`;
  warn(
    'millrace-loop-variables',
    `The forEach '${id}' has no option shared, so ${cause}. List what the passes build up, as in shared: ['${updated ?? 'total'}'], or write shared: [] to keep all in its pass`,
  );
}

/** The variables that a script computes from their former value. */
function updatedByScripts(steps: readonly Step[]): string[] {
  return inScope(steps).flatMap(({ element, body }) => {
    if (body) return element.detail ? [] : updatedByScripts(body);
    const { expression, resultVariable } = element.extensions?.find((one) => one?.tag === 'zeebe:script')?.attributes ?? {};
    return resultVariable !== undefined && expression?.split(/[^\p{L}\p{N}_.]+/u).includes(resultVariable) ? [resultVariable] : [];
  });
}
