/**
 * Records when the state drops a reference to an external object. The payload codec of an SDK can store a large value in an object store,
 * and leave only the object's id in the variable. Until the last reference is dropped, a backup of the state needs the object, so these
 * events tell when it may be deleted. An event names an object by the first digits of its id, as a number.
 */
import { ENVELOPE_MEMBER } from '../../feel/envelope.ts';
import { OBJECT_PREFIX_DIGITS } from '../../protocol/values/object-reference.ts';
import type { Processing } from '../processing/processing.ts';
import type { Payload } from '../state/row-payloads.ts';

const PREFIXES_PER_RECORD = 10_000;
/** Matches an object's id, also in JSON that is quoted within JSON. */
const REFERENCE = /"object\\*"\s*:\s*\\*"([0-9a-f]{32})/g;
const NONE: readonly string[] = [];
const decoder = new TextDecoder();

export function objectIdsIn(payload: Payload): readonly string[] {
  const text = typeof payload === 'string' ? payload : decoder.decode(payload);
  return text.includes(ENVELOPE_MEMBER) ? Array.from(text.matchAll(REFERENCE), ([, id = '']) => id) : NONE;
}

/**
 * Call it at the end of an engine step. References are not counted: once the state no longer refers to an object, the latest event about it
 * tells when the last reference ended.
 */
export function releaseObjects(p: Processing): void {
  const { dropped } = p.state.undoLog;
  if (dropped.length === 0) return;
  let found: Set<number> | undefined;
  for (const payload of dropped)
    for (const id of objectIdsIn(payload)) (found ??= new Set()).add(Number.parseInt(id.slice(0, OBJECT_PREFIX_DIGITS), 16));
  if (found === undefined) return;
  // Sorted, so that the event is deterministic: the order of deletions can depend on which rows were in memory.
  const prefixes = [...found].sort((left, right) => left - right);
  for (let from = 0; from < prefixes.length; from += PREFIXES_PER_RECORD)
    p.emit('OBJECT_REFERENCE', 'RELEASED', -1, { prefixes: prefixes.slice(from, from + PREFIXES_PER_RECORD) });
}
