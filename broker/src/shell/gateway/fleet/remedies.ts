/** What brokers and proxies both tell an operator about a cluster that was restored or has lost its data. */
import { reasonOfText } from '../../../core/protocol/legacy-texts.ts';

/** A restored cluster accepts new instances, but does not move them on. */
export function pausedProblem(address: string): string {
  const resume = `millrace admin resume --address ${address}`;
  return `it is paused after a restore, so no timer fires and no job is given out: check its data, then run '${resume}'`;
}

/** Whether a problem in a report is that of {@link pausedProblem}. */
export function isPausedProblem({ text, reason }: { readonly text: string; readonly reason?: string | undefined }): boolean {
  return (reason ?? reasonOfText(text)?.name) === 'PAUSED';
}

/**
 * The commands that replace a cluster whose data is gone. If that is the home, which alone changes the list, a new home must be forced
 * first.
 */
export function replacementOf(id: number, homeId: number | undefined): string {
  const first = id === homeId ? "force-home ID' with another cluster, then '" : '';
  return `'millrace clusters ${first}lost ${id}', 'remove ${id}' and 'add ADDRESS'`;
}

export const FORMER_TIMELINE =
  "its addresses lead to a former timeline: stop those brokers, and give the present addresses to 'millrace clusters add'";

/** The last sentence of a refusal that a silent cluster causes. It may only be slow or cut off, and giving it up cannot be undone. */
export function lastResort(command: string): string {
  return `Silence does not mean that a cluster is lost: 'millrace clusters ${command}' is only for one that you have checked is gone for good`;
}
