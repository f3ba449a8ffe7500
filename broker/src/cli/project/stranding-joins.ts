/**
 * Predicts the parallel joins at which migrated instances would wait for ever, because a branch of the new version never begins for them.
 * The broker refuses such instances one by one; with this, `millrace migrate` can stop before it has migrated any.
 */
import type { Client, ProcessDefinition } from '@millrace/client';
import type { ExecutableElement, ExecutableProcess } from '../../core/model/executable.ts';
import { comingFlows, parallelJoinsOf } from '../../core/model/reachability.ts';

const PAGE_SIZE = 1_000;
/** Most scopes whose active elements are kept in memory. */
const SCOPES_MAX = 1_000_000;

/** Two versions, and what each id of the source becomes. */
interface Migration {
  readonly source: ExecutableProcess;
  readonly target: ExecutableProcess;
  readonly mapping: ReadonlyMap<string, string>;
}

/** Returns one sentence for each such join. */
export async function strandingJoins(
  client: Client,
  { processDefinitionKey }: ProcessDefinition,
  migration: Migration,
): Promise<readonly string[]> {
  const joins = parallelJoinsOf(migration.target);
  if (joins.length === 0) return [];
  const scopes = new Map<string, { readonly instance: string; readonly ids: Set<string> }>();
  for await (const one of client.elementInstances.search({ filter: { processDefinitionKey, state: 'ACTIVE' }, pageSize: PAGE_SIZE })) {
    const { processInstanceKey: instance, elementId } = one;
    const key = `${instance} ${migration.source.elements.get(elementId)?.scope?.id}`;
    scopes.set(key, { instance, ids: (scopes.get(key)?.ids ?? new Set<string>()).add(elementId) });
    if (scopes.size > SCOPES_MAX) return [`More than ${SCOPES_MAX} scopes are active, which is too many to check their joins`];
  }
  const distinct = [...new Map([...scopes.values()].map((scope) => [[...scope.ids].sort().join(' '), scope])).values()];
  return joins.flatMap((join) => {
    const stranded = distinct.find(({ ids }) => waitsForEver(join, [...ids], migration));
    if (stranded === undefined) return [];
    const who = `Instances at '${[...stranded.ids].sort().join("' and '")}', such as ${stranded.instance},`;
    return `${who} would wait for ever at the join '${join.id}', because one of its branches never begins for them`;
  });
}

/** `ids`: the active elements of one scope in the source. */
function waitsForEver(join: ExecutableElement, ids: readonly string[], { source, target, mapping }: Migration): boolean {
  const before = ids.flatMap((id) => source.elements.get(id) ?? []);
  const after = ids.flatMap((id) => target.elements.get(mapping.get(id) ?? '') ?? []);
  // An active element without a counterpart in the target is reported by another check.
  if (after.length < before.length) return false;
  let paths = comingFlows(join, after).length;
  for (const old of parallelJoinsOf(source)) {
    const coming = comingFlows(old, before).length;
    // While some paths are on their way to a join, the others have arrived.
    const arrived = coming === 0 ? 0 : old.incoming.length - coming;
    // The broker refuses this instance for another reason: tokens wait at a join that is not mapped.
    if (arrived > 0 && !mapping.has(old.id)) return false;
    if (mapping.get(old.id) === join.id) paths += arrived;
  }
  return paths > 0 && paths < join.incoming.length;
}
