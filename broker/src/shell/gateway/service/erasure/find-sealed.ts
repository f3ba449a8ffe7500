/**
 * For an erasure: finds values that an SDK has encrypted (*sealed*) for a customer. Such a value is stored as a JSON envelope, which names
 * the id of its customer (its `subject`) in plain text, but not the variable that the id came from. `sealedFor` returns those ids.
 */
import { ENVELOPE_MEMBER } from '../../../../core/feel/envelope.ts';
import { BATCH_ITEMS_MAX } from '../../../../core/protocol/values/batch-operation.ts';
import type { JsonId } from '../../../downstream/read-model/json-ids.ts';
import { type HistorySearch, tooMany } from './history-search.ts';
import { idsOf } from './subject.ts';

export function sealedFor(ids: readonly JsonId[]): readonly string[] {
  return ids.flatMap(({ path, text }) => (path.endsWith(`.${ENVELOPE_MEMBER}.subject`) ? text : []));
}

/** The `$like` pattern of JSON texts that may have a value sealed for the subject, or for any. The SDKs escape in different ways. */
export function sealPattern(subject = '*'): string {
  return `*${ENVELOPE_MEMBER}*"subject"*"${subject.replace(/[^\w-]+/g, '*')}"*`;
}

/** Returns the keys of the instances with a variable or a step that is sealed for an id. */
export async function findSealed(history: HistorySearch, id: string): Promise<readonly string[]> {
  const keys = new Set<string>();
  const visit = (json: string, key: string): void => {
    if (sealedFor(idsOf(json)).includes(id) && keys.add(key).size > BATCH_ITEMS_MAX) throw tooMany('instances');
  };
  const $like = sealPattern(id);
  await history.each('variables', [{ ...history.ofTenant, value: { $like } }], (one) => visit(one.value, one.processInstanceKey));
  await history.eachStep([history.ofTenant], $like, visit);
  return [...keys];
}
