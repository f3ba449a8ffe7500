/**
 * Finds the job types and messages that running instances wait for right now, for `millrace deploy --check`. The model alone does not tell:
 * after a migration, open jobs and subscriptions keep the names of the former version.
 */
import type { Client, ProcessDefinition } from '@millrace/client';
import type { ExecutableElement } from '../../core/model/executable.ts';
import { firstPage } from '../queries/first-page.ts';
import type { Running } from './deployed-versions.ts';
import { type Need, needsOf } from './needs.ts';

/** Most jobs or subscriptions of one name whose instances are counted. */
const COUNTED_MAX = 1_000;
/** Most names of one kind that are reported for a version. */
const NAMES_MAX = 100;

type Kind = 'job type' | 'message';
type Names = string | { readonly $notIn: readonly string[] };

/** Returns the needs of a version's instances that are not among `known`. */
export async function openNeeds(
  client: Client,
  { processDefinitionKey }: ProcessDefinition,
  elements: readonly ExecutableElement[],
  known: readonly Need[],
): Promise<readonly (Need & Running)[]> {
  const found: (Need & Running)[] = [];
  for (const kind of ['job type', 'message'] as const) {
    const namesIn = (needs: readonly Need[]): string[] => needs.flatMap((need) => (need.kind === kind ? need.name : []));
    // Only elements with fixed names are checked. Names that an expression computes, or that a handler awaits, appear in no model.
    const isFixed = (names: readonly string[]): boolean => names.length > 0 && !names.some((name) => name.startsWith('='));
    const ids = elements.filter((element) => isFixed(namesIn(needsOf(element)))).map(({ id }) => id);
    const where = { processDefinitionKey, elementId: { $in: ids } };
    const seen = new Set(['', ...namesIn(known)]);
    for (let left = ids.length === 0 ? 0 : NAMES_MAX; left > 0; left--) {
      const [next] = await waiting(client, kind, where, { $notIn: [...seen] });
      if (next === undefined) break;
      seen.add(next.name);
      const all = [next, ...(await waiting(client, kind, where, next.name))];
      found.push({ kind, name: next.name, instances: new Set(all.map(({ key }) => key)).size, isMore: all.length > COUNTED_MAX });
    }
  }
  return found;
}

async function waiting(client: Client, kind: Kind, where: object, names: Names): Promise<readonly Record<'name' | 'key', string>[]> {
  const pageSize = COUNTED_MAX;
  if (kind === 'job type') {
    const { items } = await firstPage(client.jobs.search({ filter: { ...where, type: names, endTime: { $exists: false } }, pageSize }));
    return items.map(({ type, processInstanceKey }) => ({ name: type, key: processInstanceKey }));
  }
  const filter = { ...where, messageName: names, messageSubscriptionState: { $in: ['CREATED', 'MIGRATED'] } } as const;
  const { items } = await firstPage(
    client.messageSubscriptions.search({ filter: { ...filter, processInstanceKey: { $exists: true } }, pageSize }),
  );
  return items.map(({ messageName, processInstanceKey }) => ({ name: messageName, key: processInstanceKey ?? '' }));
}
