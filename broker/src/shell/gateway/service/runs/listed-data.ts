/** Reads the inputs and results of the runs on one page of a list, and cuts the page short so that it fits into a response. */
import type { Run } from '@millrace/proto/v1/runs';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { KeptRun } from '../commands/failed-runs.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { RunHistory } from './run-history.ts';

/**
 * A page ends before the run whose data would exceed this, unless that is its first run. The rest of a message is left for the other
 * fields.
 */
const PAGE_DATA_BYTES_MAX = 1024 * 1024;
/** Runs whose data is read with one query. What lies behind the end of the page is read in vain. */
const READ_TOGETHER = 25;

/** The data of the first runs, as many as fit into a page. Undefined stands for a run that was deleted meanwhile. */
export async function dataOfPage(
  history: RunHistory,
  runs: readonly Item<'runs'>[],
): Promise<readonly (Pick<Run, 'input' | 'result'> | undefined)[] | Refusal> {
  const found: (Pick<Run, 'input' | 'result'> | undefined)[] = [];
  let bytes = 0;
  for (const [index, run] of runs.entries()) {
    if (index % READ_TOGETHER === 0) await history.readAhead(runs.slice(index, index + READ_TOGETHER), ['variables', 'jobs']);
    const data = await history.dataOf(run);
    if (isProblem(data)) return data;
    const jobs = await history.partsOf('jobs', run);
    if (isProblem<Refusal>(jobs)) return jobs;
    bytes += Buffer.byteLength(data.input) + Buffer.byteLength(data.result);
    if (index > 0 && bytes > PAGE_DATA_BYTES_MAX) break;
    found.push(jobs.length === 0 ? undefined : { input: data.input, result: run.state === 'COMPLETED' ? data.result : undefined });
  }
  return found;
}

/** How many of these runs fit into a page with their data. */
export function countFitting(runs: readonly KeptRun[]): number {
  let bytes = 0;
  for (const [index, { view }] of runs.entries()) {
    bytes += Buffer.byteLength(view.input);
    if (index > 0 && bytes > PAGE_DATA_BYTES_MAX) return index;
  }
  return runs.length;
}
