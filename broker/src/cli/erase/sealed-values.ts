/**
 * Searches a cluster for the values that the payload codec has encrypted ("sealed"), in all tenants that the caller may read. Each is
 * sealed with the key of one subject, such as a customer id. `millrace erase` uses this to see who needs a key before it deletes the key.
 */
import { type Client, MillraceError, type SearchResult, type Variable } from '@millrace/client';
import { stringifyJson } from '@millrace/client/internal';
import { ENVELOPE_MEMBER } from '../../core/feel/envelope.ts';
import type { JsonId } from '../../shell/downstream/read-model/json-ids.ts';
import { sealPattern } from '../../shell/gateway/service/erasure/find-sealed.ts';
import { idsOf } from '../../shell/gateway/service/erasure/subject.ts';
import { type Seal, sealsIn } from '../../summaries/envelopes.ts';

/** Small pages, because a message comes with all its variables, and a page has a limit of bytes. */
const MESSAGES_PER_PAGE = 4;

/** A variable, step, message or schedule with sealed values. */
export interface Holder {
  readonly kind: 'instance' | 'message' | 'schedule';
  /** The key of the instance or message, or the id of the schedule. */
  readonly id: string;
  readonly tenantId: string;
  readonly seals: readonly Seal[];
  /** Whether it is a schedule or a buffered message. */
  readonly isWaiting: boolean;
  /** Reads the unencrypted values that may be ids, with their paths, from the entire instance, message or schedule. */
  ids(): Promise<readonly JsonId[]>;
}

/** Yields the holders of values sealed for `subject`, or for any subject. Rejects if a cluster or a partition is missing. */
export async function* holdersOf(client: Client, subject?: string): AsyncGenerator<Holder> {
  for await (const { json, ...place } of candidates(client, subject)) {
    const seals = sealsIn(json).filter((seal) => subject === undefined || seal.subject === subject);
    if (seals.length > 0)
      yield { ...place, seals, ids: async () => (place.kind === 'instance' ? idsOfInstance(client, place.id) : idsOf(json)) };
  }
}

async function* candidates(client: Client, subject: string | undefined): AsyncGenerator<Omit<Holder, 'seals' | 'ids'> & { json: string }> {
  const like = { $like: sealPattern(subject) };
  for await (const one of whole(client.variables.search({ filter: { value: like }, sort: [{ field: 'variableKey', order: 'DESC' }] })))
    yield { kind: 'instance', id: one.processInstanceKey, tenantId: one.tenantId, isWaiting: false, json: await uncut(client, one) };
  for await (const { processInstanceKey: id, value } of whole(client.journalEntries.search({ filter: { value: like } }))) {
    const instance = await client.instances.get(id).catch(unlessGone);
    if (instance !== undefined) yield { kind: 'instance', id, tenantId: instance.tenantId, isWaiting: false, json: value ?? '' };
  }
  for await (const one of whole(client.messages.search({ filter: { variables: like }, pageSize: MESSAGES_PER_PAGE })))
    yield { kind: 'message', id: one.messageKey, tenantId: one.tenantId, isWaiting: one.state === 'BUFFERED', json: one.variables };
  const { schedules, gaps } = await client.schedules.list({ tenantId: '' });
  if (gaps.length > 0) throw new PartialView(gaps.join('; '));
  for (const { id, tenantId } of schedules) {
    const schedule = await client.schedules.get({ id, tenantId }).catch(unlessGone);
    yield { kind: 'schedule', id, tenantId, isWaiting: true, json: stringifyJson(schedule?.variables) ?? '' };
  }
}

/** What a search has listed may be removed or erased before it is read, and then needs no key. */
function unlessGone(error: unknown): undefined {
  if (MillraceError.is(error) && error.code === 'NOT_FOUND') return undefined;
  throw error;
}

/** Says what a search could not cover. */
export class PartialView extends Error {}

async function* whole<T>(search: SearchResult<T>): AsyncGenerator<T> {
  for await (const { items, missingClusters = [] } of search.pages()) {
    if (missingClusters.length > 0) throw new PartialView(`cluster ${missingClusters[0]?.clusterId} is missing`);
    yield* items;
  }
}

async function uncut(client: Client, { value, isTruncated, variableKey }: Variable): Promise<string> {
  return isTruncated === true ? ((await client.variables.get(variableKey).catch(unlessGone))?.value ?? value) : value;
}

async function idsOfInstance(client: Client, key: string): Promise<readonly JsonId[]> {
  const ids: (readonly JsonId[])[] = [];
  for await (const one of whole(client.variables.search({ filter: { processInstanceKey: key } })))
    ids.push(idsOf(await uncut(client, one), one.name));
  return ids.flat().filter(({ path }) => !path.includes(ENVELOPE_MEMBER));
}
