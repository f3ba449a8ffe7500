/** Turns the element that a person names into a filter. People know the names in the diagram, not the ids. */
import type { Client } from '@millrace/client';
import type { CommandOptions } from '../rpc-command.ts';
import { checkProcess } from './known-processes.ts';

/** Most elements that are named. */
const NAMES_SHOWN = 10;

/**
 * Returns the filter for `--at`; undefined without it. Rejects with the elements that there are if no instance
 * has ever reached one with this id or name.
 */
export async function elementFilter(
  client: Client,
  options: CommandOptions,
): Promise<{ readonly elementId: { readonly $in: readonly string[] } } | undefined> {
  const wanted = options.text('at');
  if (wanted === undefined) return undefined;
  const processDefinitionId = options.text('process');
  const about = processDefinitionId === undefined ? {} : { processDefinitionId };
  const { items: reached } = await client.statistics('reachedElements', about);
  const found = reached.filter(
    ({ elementId, elementName }) => elementId === wanted || elementName.toLowerCase() === wanted.trim().toLowerCase(),
  );
  if (found.length > 0) return { elementId: { $in: [...new Set(found.map(({ elementId }) => elementId))] } };
  await checkProcess(client, processDefinitionId);
  const names = [...new Set(reached.map(({ elementId }) => elementId))];
  if (names.length === 0) throw new Error(`no instance has been at '${wanted}': there is none yet`);
  throw new Error(
    `no instance has been at '${wanted}'. They were at: ${names.slice(0, NAMES_SHOWN).join(', ')}${names.length > NAMES_SHOWN ? ' ...' : ''}`,
  );
}
