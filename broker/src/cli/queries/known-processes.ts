/** Reports a process id that does not exist, because an empty answer does not distinguish a typo from a process without instances. */
import type { Client } from '@millrace/client';
import { firstPage } from './first-page.ts';

/** Most definitions that are read, and most ids that are named. */
const DEFINITIONS_MAX = 1_000;
const IDS_SHOWN = 10;

/** Rejects with the names that there are if no process with this id was deployed. */
export async function checkProcess(client: Client, id: string | undefined): Promise<void> {
  if (id === undefined || (await processIds(client, { processDefinitionId: id })).length > 0) return;
  const ids = await processIds(client, {});
  if (ids.length === 0) throw new Error(`there is no process '${id}': none is deployed`);
  throw new Error(`there is no process '${id}'. There are: ${ids.slice(0, IDS_SHOWN).join(', ')}${ids.length > IDS_SHOWN ? ' ...' : ''}`);
}

async function processIds(client: Client, filter: object): Promise<readonly string[]> {
  const { items } = await firstPage(client.processDefinitions.search({ filter, pageSize: DEFINITIONS_MAX }));
  return [...new Set(items.map(({ processDefinitionId }) => processDefinitionId))].sort();
}
