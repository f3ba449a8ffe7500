/**
 * Refuses a batch operation that would overwrite a sealed (encrypted) variable with a plain value. The check must come first, because the
 * operation's plan, with that value in plain text, is stored before any item is tried.
 */
import { unsealingOfVariable } from '../../../../core/engine/commands/sealed-variables.ts';
import { ENVELOPE_MEMBER } from '../../../../core/feel/envelope.ts';
import { documentEntries } from '../../../../core/protocol/document.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { QueryOptions, QueryProblem, ReadModel } from '../../../downstream/read-model/queries.ts';
import { visitAll } from '../../../downstream/read-model/whole-searches.ts';
import type { ChosenItems } from '../context/batch-types.ts';
import { piecesOf } from './item-list.ts';
import { KEYS_PER_QUERY } from './items.ts';

/** Returns the items if the JSON object `variables` may be set in all of them. */
export async function unlessUnsealed(
  readModel: ReadModel,
  items: ChosenItems,
  variables: string,
  options: QueryOptions,
): Promise<ChosenItems | QueryProblem> {
  const given = documentEntries(variables);
  if (given.size === 0) return items;
  const problemOf = ({ name, value }: Item<'variables'>): string | undefined => unsealingOfVariable(name, value, given.get(name) ?? 'null');
  const withEnvelope = { name: { $in: [...given.keys()] }, value: { $like: `*${ENVELOPE_MEMBER}*` } };
  for (const some of piecesOf(items, KEYS_PER_QUERY)) {
    const filter = { ...withEnvelope, processInstanceKey: { $in: some.map(({ itemKey }) => itemKey) } };
    let problem: string | undefined;
    const visit = (variable: Item<'variables'>): void => {
      problem ??= problemOf(variable);
    };
    const failure = await visitAll(readModel, 'variables', { filter, fullValues: true, visit }, Number.POSITIVE_INFINITY, options);
    if (failure !== undefined) return failure;
    if (problem !== undefined) return { kind: 'invalid', problem };
  }
  return items;
}
