/** What brokers and proxies both tell an operator about a cluster that was restored or has lost its data. */

const PAUSED = 'it is paused after a restore';

/** A restored cluster accepts new instances, but does not move them on. */
export function pausedProblem(address: string): string {
  const resume = `millrace admin resume --address ${address}`;
  return `${PAUSED}, so no timer fires and no job is given out: check its data, then run '${resume}'`;
}

/** Whether a problem in a report is that of {@link pausedProblem}. */
export function isPausedProblem({ text }: { readonly text: string }): boolean {
  return text.startsWith(PAUSED);
}

/** The commands that replace a cluster whose data is gone. Only the home changes the list, so it must be replaced first. */
export function replacementOf(id: number, homeId: number | undefined): string {
  const first = id === homeId ? "force-home ID' with another cluster, then '" : '';
  return `'millrace clusters ${first}lost ${id}', 'remove ${id}' and 'add ADDRESS'`;
}

export const FORMER_TIMELINE =
  "its addresses lead to a former timeline: stop those brokers, and give the present addresses to 'millrace clusters add'";
