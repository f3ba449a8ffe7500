/** Decides where a search leads: to the run that it names, to a list of runs, or to the instances. */
import { isJobDefinition } from '../../../broker/src/core/protocol/job-definition.ts';
import { link } from './address.ts';
import { search } from './api.ts';
import { instanceFilter } from './instances.ts';
import { listRuns } from './runs/questions.ts';
import { nameOfRun, runsAddress, selectionOf } from './runs/selection.ts';

/** Matches that are looked at. */
const MATCHES_MAX = 50;

/** `tenant`: of the view of runs, if the search is made there. */
export async function addressOfSearch(find: string, atRuns: { readonly tenant: string | undefined } | undefined): Promise<string> {
  const fallback = link(atRuns ? '/runs' : '/instances', { ...atRuns, find });
  if (find === '') return fallback;
  try {
    const instances = atRuns
      ? []
      : (await search('processInstances', { filter: instanceFilter({ find }), page: { limit: MATCHES_MAX } })).items;
    const [tenant = atRuns?.tenant, ...others] = new Set(instances.map(({ tenantId }) => tenantId));
    if (others.length > 0 || instances.some((one) => !isJobDefinition({ versionTag: one.processDefinitionVersionTag }))) return fallback;
    const selection = selectionOf({ tenant, find });
    const { items, totalItems } = await listRuns(selection, MATCHES_MAX);
    const [named, another] = items.filter((run) => nameOfRun(run) === find || run.processInstanceKey === find);
    if (named !== undefined && another === undefined && totalItems === items.length) return `/runs/${named.processInstanceKey}`;
    return items.length > 0 ? runsAddress(selection) : fallback;
  } catch {
    // That view asks again, and says what is wrong.
    return fallback;
  }
}
