/**
 * Reads the filter of a batch operation. A search ignores an empty condition. Here that would select everything, for example when a program
 * passes an empty list of keys, so an empty condition is refused.
 */
import { isObject } from '../../../downstream/read-model/queries/conditions.ts';
import { oversizedFilter } from '../../../downstream/read-model/queries/limits.ts';
import type { Filter } from '../../../downstream/read-model/queries.ts';
import { invalidRequest } from '../../http/problem-document.ts';
import type { RestRequest } from '../operation.ts';
import { membersOf, readJson } from '../queries/ask.ts';

const encoder = new TextEncoder();

/** Camunda's Java client sends every list that its caller has not set as an empty one. */
const PADS_LISTS = /\bcamunda-client-java\//;

/** Conditions that leave nearly everything selected. */
const BROAD_FIELDS: ReadonlySet<string> = new Set(['state', 'tenantId']);

/**
 * Throws a RequestError if the filter, or any part of it, is empty. `isCamundas`: the request is for Camunda's API, whose clients write
 * null for what is not set.
 */
export function batchFilter<C extends 'processInstances' | 'incidents'>(
  json: string,
  request: Pick<RestRequest, 'header'>,
  isCamundas = false,
): Filter<C> {
  const given = membersOf(readJson(encoder.encode(`{"filter":${json}}`))['filter'], 'the filter');
  const filter = isCamundas ? withoutUnset(given) : given;
  const oversized = oversizedFilter(filter);
  if (oversized !== undefined) throw invalidRequest(oversized.problem);
  const empty = emptyPart(filter, 'filter', PADS_LISTS.test(request.header('user-agent') ?? ''));
  if (empty === undefined) return filter as Filter<C>;
  const remedy =
    empty === 'filter'
      ? 'to act on all, use {"state": "ACTIVE"}'
      : 'give it a value. If your program has found nothing to change, do not send the request';
  throw invalidRequest(`'${empty}' is empty, and an empty condition would select everything: ${remedy}`);
}

/**
 * Drops the members that a serializer has written as null because they are not set. The nulls stay, and are refused later, where they may
 * be a value that the program failed to find: if only broad conditions remain, or if the only null is a key.
 */
function withoutUnset(filter: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const unset = Object.keys(filter).filter((name) => filter[name] === null);
  const given = Object.entries(filter).filter(([, value]) => value !== null);
  const isNarrow = given.some(([name, value]) => !BROAD_FIELDS.has(name) && !(Array.isArray(value) && value.length === 0));
  const lacksKey = unset.length === 1 && unset.some((name) => name.endsWith('Key'));
  return isNarrow && !lacksKey ? Object.fromEntries(given) : filter;
}

/** Returns the path of a part that is null, or an empty list or object. `isPadded`: empty lists beside other members are absent. */
function emptyPart(part: unknown, path: string, isPadded: boolean): string | undefined {
  if (part === null) return path;
  if (typeof part !== 'object') return undefined;
  const members = Object.entries(part).filter(([, value]) => !(isPadded && isObject(part) && Array.isArray(value) && value.length === 0));
  if (members.length === 0) return path;
  for (const [name, value] of members) {
    const empty = emptyPart(value, Array.isArray(part) ? `${path}[${name}]` : `${path}.${name}`, isPadded);
    if (empty !== undefined) return empty;
  }
  return undefined;
}
