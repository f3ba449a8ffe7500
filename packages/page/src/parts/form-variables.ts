/**
 * Works out the variables to send when a user task's form is submitted. The form library (form-js) submits only the members of an object
 * that the form shows, and omits a list that the person has emptied. The engine replaces whole variables, so the first would lose data, and
 * the second would keep it against the person's will. This file repairs both.
 *
 * It also protects *envelopes*: objects that an SDK's payload codec has put in place of a value that it has *sealed* (encrypted) or
 * *stored* (moved to an object store). The library cannot show an envelope, and would empty its field.
 */

type Members = Readonly<Record<string, unknown>>;

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

const ENVELOPE = 'millrace:codec';
/**
 * The prefix of the member name under which an envelope is copied into the form's data. No field shows the copy, so it stays unchanged, and
 * moves with its row in a list.
 */
const KEPT = 'millrace:kept ';

/** A person has filled in a part of a sealed or stored value, which would replace all of it. */
export class PartOfEnvelope extends Error {
  override readonly name = 'PartOfEnvelope';
  readonly variable: string;

  constructor(variable: string) {
    super(`Expected no part of the sealed or stored value '${variable}'`);
    this.variable = variable;
  }
}

function isEnvelope(value: unknown): boolean {
  return isObject(value) && ENVELOPE in value;
}

/** The sealed and stored members at any depth, with their names. */
export function envelopesIn(value: unknown): readonly (readonly [string, unknown])[] {
  if (Array.isArray(value)) return value.flatMap(envelopesIn);
  return isObject(value) ? Object.entries(value).flatMap((entry) => (isEnvelope(entry[1]) ? [entry] : envelopesIn(entry[1]))) : [];
}

/** Returns the form's schema, changed so that a field for a sealed or stored value is not required. */
export function withOptionalEnvelopes(schema: object, variables: Members): object {
  const names = new Set(envelopesIn(variables).map(([name]) => name));
  return JSON.parse(JSON.stringify(schema), (_name, part: unknown) => {
    if (!isObject(part) || typeof part['key'] !== 'string' || !isObject(part['validate'])) return part;
    return part['key'].split('.').some((name) => names.has(name)) ? { ...part, validate: { ...part['validate'], required: false } } : part;
  }) as object;
}

/**
 * Returns the form's schema, changed so that a file picker is not required if its variable has a value. The library cannot show that value.
 */
export function withOptionalPickers(schema: object, variables: Members): object {
  return JSON.parse(JSON.stringify(schema), (_name, part: unknown) =>
    isObject(part) && part['type'] === 'filepicker' && !isBlank(variables[String(part['key'])]) ? { ...part, validate: {} } : part,
  ) as object;
}

function withCopies(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withCopies);
  return isObject(value) ? openingVariables(value) : value;
}

/** The data that a form is opened with: the variables, with a hidden copy beside each envelope. */
export function openingVariables(variables: Members): Members {
  const entries = Object.entries(variables);
  return Object.fromEntries([
    ...entries.map(([name, value]) => [name, withCopies(value)] as const),
    ...entries.filter(([, value]) => isEnvelope(value)).map(([name, value]) => [KEPT + name, value] as const),
  ]);
}

/** Whether fields that nobody has filled in give this value. */
function isBlank(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return value === undefined || value === null || value === '' || value === false;
  return Object.entries(value).every(([name, member]) => name === ENVELOPE || isBlank(member));
}

/** Puts back the envelopes that nobody has replaced, and drops their copies. `copies` has those of this object. */
function withEnvelopes(value: unknown, copies: unknown = value): unknown {
  if (Array.isArray(value)) return value.map((row) => withEnvelopes(row));
  if (!isObject(value) || !isObject(copies)) return value;
  const own = Object.entries(value).filter(([name]) => !name.startsWith(KEPT));
  return Object.fromEntries(
    own.map(([name, member]) => {
      const kept = copies[KEPT + name];
      if (kept === undefined) return [name, withEnvelopes(member)];
      if (isBlank(member)) return [name, kept];
      if (isEnvelope(member) || (Array.isArray(member) && member.some(isObject))) throw new PartOfEnvelope(name);
      return [name, member];
    }),
  );
}

function isEmptied(before: unknown, now: unknown): boolean {
  return Array.isArray(before) && before.length > 0 && Array.isArray(now) && now.length === 0;
}

function complete(given: unknown, before: unknown, now: unknown): unknown {
  // The rows of `now` have moved with those that a person added or removed; those of `before` have not.
  if (Array.isArray(given)) return given.map((row, i) => (Array.isArray(now) ? complete(row, now[i], now[i]) : row));
  if (!isObject(given) || !isObject(before) || !isObject(now)) return given;
  const members: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(before)) {
    // An object that was chosen from a list of options has only its own members.
    if (name in now) members[name] = isEmptied(value, now[name]) ? [] : value;
  }
  for (const [name, value] of Object.entries(given)) members[name] = complete(value, before[name], now[name]);
  return members;
}

/**
 * The variables to send: `given` is what the form submits, `before` the {@link openingVariables} that it was
 * opened with, and `now` its data, which has the members that no field shows. Throws {@link PartOfEnvelope}.
 */
export function formVariables(given: Members, before: Members, now: Members): Members {
  const variables: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(before)) if (isEmptied(value, now[name])) variables[name] = [];
  for (const [name, value] of Object.entries(given)) variables[name] = complete(value, before[name], now[name]);
  return withEnvelopes(variables, before) as Members;
}
