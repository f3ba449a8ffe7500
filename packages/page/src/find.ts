/**
 * Decides where the page's search box leads: to the one run (enqueued job) that the text names, to a list of runs, or to the list of
 * instances.
 */
import { isJobDefinition } from '../../../broker/src/core/protocol/job-definition.ts';
import { link } from './address.ts';
import { listInstances } from './exact-first.ts';
import { listRuns } from './runs/queries.ts';
import { nameOfRun, runsAddress, selectionOf } from './runs/selection.ts';

/** Matches that are looked at. */
const MATCHES_MAX = 50;

/** Returns the URL to go to. `atRuns` is set, with the view's tenant, if the search is made in the view of runs. */
export async function addressOfSearch(find: string, atRuns: { readonly tenant: string | undefined } | undefined): Promise<string> {
  const fallback = link(atRuns ? '/runs' : '/instances', { ...atRuns, find });
  if (find === '') return fallback;
  try {
    const matches = atRuns ? [] : (await listInstances({ find }, MATCHES_MAX)).items;
    const exact = matches.filter(({ businessId }) => businessId === find);
    const instances = exact.length > 0 ? exact : matches;
    const [tenant = atRuns?.tenant, ...others] = new Set(instances.map(({ tenantId }) => tenantId));
    if (others.length > 0 || instances.some((one) => !isJobDefinition({ versionTag: one.processDefinitionVersionTag }))) return fallback;
    const selection = selectionOf({ tenant, find });
    const { items } = await listRuns(selection, MATCHES_MAX);
    const [named, another] = items.filter((run) => nameOfRun(run) === find || run.processInstanceKey === find);
    if (named !== undefined && another === undefined) return `/runs/${named.processInstanceKey}`;
    if (items.length > 0) return runsAddress(selection);
    const tagged = { tenantId: selection.tenantId, tags: [find] };
    return (await listRuns(tagged, 1)).items.length > 0 ? runsAddress(tagged) : fallback;
  } catch {
    // The fallback view repeats the search, and shows the error.
    return fallback;
  }
}
