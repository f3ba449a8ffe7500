/** Finds references to objects of the codec, and records when they end: until then, a backup needs the object. */
import { ENVELOPE_MEMBER } from '../../feel/envelope.ts';
import { OBJECT_PREFIX_DIGITS } from '../../protocol/values/object-reference.ts';
import type { Processing } from '../processing/processing.ts';
import type { Payload } from '../state/row-payloads.ts';

const PREFIXES_PER_RECORD = 10_000;
/** Also in JSON that is quoted in JSON. */
const REFERENCE = /"object\\*"\s*:\s*\\*"([0-9a-f]{32})/g;
const NONE: readonly string[] = [];
const decoder = new TextDecoder();

export function objectIdsIn(payload: Payload): readonly string[] {
  const text = typeof payload === 'string' ? payload : decoder.decode(payload);
  return text.includes(ENVELOPE_MEMBER) ? Array.from(text.matchAll(REFERENCE), ([, id = '']) => id) : NONE;
}

/** Call it at the end of a step. Nothing counts references: the last event of an object that the state lacks is the end of its last one. */
export function releaseObjects(p: Processing): void {
  const { dropped } = p.state.undoLog;
  if (dropped.length === 0) return;
  let found: Set<number> | undefined;
  for (const payload of dropped)
    for (const id of objectIdsIn(payload)) (found ??= new Set()).add(Number.parseInt(id.slice(0, OBJECT_PREFIX_DIGITS), 16));
  if (found === undefined) return;
  // The order of deletions can depend on which rows were paged out.
  const prefixes = [...found].sort((left, right) => left - right);
  for (let from = 0; from < prefixes.length; from += PREFIXES_PER_RECORD)
    p.emit('OBJECT_REFERENCE', 'RELEASED', -1, { prefixes: prefixes.slice(from, from + PREFIXES_PER_RECORD) });
}
