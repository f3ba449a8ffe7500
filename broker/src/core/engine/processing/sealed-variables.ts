/** Keeps a caller without the codec, such as the web page or the command line, from replacing a sealed value with a readable one. */
import { ENVELOPE_MEMBER } from '../../feel/envelope.ts';
import { documentMembers } from '../../protocol/document.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { Processing } from './processing.ts';

type Member = readonly [name: string, value: unknown];
type Members = Readonly<Record<string, unknown>>;

/**
 * Says why the JSON object `given` must not replace `stored`; undefined if it may. A codec seals by name at any depth, so a name that is
 * sealed in `stored` must be an envelope or null wherever `given` has it.
 */
export function unsealingProblem(stored: string, given: string): string | undefined {
  if (!stored.includes(ENVELOPE_MEMBER)) return undefined;
  const before = [...membersOf(JSON.parse(stored))];
  const sealed = new Set(before.filter(([, value]) => fieldsOf(value)?.['subject'] !== undefined).map(([name]) => name));
  // An expression can put a plain value beside a sealed one of the same name, and both may be sent back as they are.
  for (const member of before) if (isPlain(member)) sealed.delete(member[0]);
  const [name] = membersOf(JSON.parse(given)).find((member) => sealed.has(member[0]) && isPlain(member)) ?? [];
  if (name === undefined) return undefined;
  return `Expected '${name}' to stay sealed, but its new value would be stored in plain: leave it as it is, or send it through an SDK with the codec. If it is no secret any more, set it to null first`;
}

/** Refuses variables that would unseal those of the same names in these scopes, or above them. */
export function refuseUnsealing(p: Processing, scopeKeys: readonly number[], given: string): Rejection | undefined {
  const scopes = new Set(scopeKeys);
  for (const key of scopes) {
    const parentKey = p.state.elements.flowScopeOf(key);
    if (parentKey >= 0) scopes.add(parentKey);
  }
  for (const { name, value } of documentMembers(given))
    for (const key of scopes) {
      const stored = p.state.variables.get(key, name)?.value;
      if (stored === undefined) continue;
      const member = JSON.stringify(name);
      const problem = unsealingProblem(`{${member}:${stored}}`, `{${member}:${value}}`);
      if (problem !== undefined) return rejection('INVALID_ARGUMENT', problem);
    }
  return undefined;
}

/** The members of all objects in a value, except those inside of envelopes. */
function* membersOf(value: unknown): Generator<Member> {
  if (typeof value !== 'object' || value === null || fieldsOf(value)) return;
  for (const member of Object.entries(value)) {
    if (!Array.isArray(value)) yield member;
    yield* membersOf(member[1]);
  }
}

function isPlain([, value]: Member): boolean {
  return value !== null && fieldsOf(value) === undefined;
}

function fieldsOf(value: unknown): Members | undefined {
  return (value as Readonly<Record<string, Members | undefined>> | null)?.[ENVELOPE_MEMBER];
}
