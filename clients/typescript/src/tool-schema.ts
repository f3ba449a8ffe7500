/**
 * Builds the JSON Schema of an LLM tool's arguments from the calls of the FEEL function `fromAi` in a BPMN diagram, each of which marks a
 * value that the LLM must supply. It adapts names and types to what the providers accept, because one refused schema fails the whole
 * request.
 */

/** A use of `fromAi`, as the variable `adHocSubProcessElements` lists it. */
export interface ToolParameter {
  /** Such as `toolCall.amount`. */
  readonly name: string;
  readonly description?: string | undefined;
  readonly type?: string | undefined;
  readonly schema?: Readonly<Record<string, unknown>> | undefined;
  readonly options?: Readonly<Record<string, unknown>> | undefined;
}

/** The schema that the LLM gets, and how its argument names map back to the diagram. */
export interface ToolArguments {
  /** A JSON Schema of an object without further members. */
  readonly schema: Readonly<Record<string, unknown>> & {
    readonly properties: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
    readonly required: readonly string[];
  };
  /** The members of `toolCall` that have another name in the schema, by that name. */
  readonly renamed: ReadonlyMap<string, string>;
}

type Schema = Readonly<Record<string, unknown>>;

/** Longest name of an argument that Anthropic accepts. It also wants only ASCII letters, digits, `_`, `.` and `-`. */
const NAME_LENGTH_MAX = 64;
const JSON_TYPES = ['string', 'number', 'integer', 'boolean', 'array', 'object', 'null'];
/** Authors of diagrams also write FEEL's names of types. Its dates and durations are strings in JSON. */
const FEEL_TYPES: ReadonlyMap<string, string> = new Map([
  ['list', 'array'],
  ['context', 'object'],
  ...['date', 'time', 'date and time', 'duration'].map((name) => [name, 'string'] as const),
]);
const WITH_SCHEMAS = ['items', 'prefixItems', 'additionalProperties', 'anyOf', 'oneOf', 'allOf'];
const WITH_NAMED_SCHEMAS = ['properties', 'patternProperties', '$defs', 'definitions'];

/** Throws a `RangeError` that names `ownerId` for a parameter that is no member of `toolCall`. */
export function describeToolArguments(ownerId: string, parameters: readonly ToolParameter[]): ToolArguments {
  const members = new Map<string, Schema>();
  const required = new Set<string>();
  for (const { name, description, type, schema, options } of parameters) {
    const member = /^toolCall\.([^.]+)$/.exec(name)?.[1];
    if (member === undefined)
      throw new RangeError(`Expected fromAi in '${ownerId}' to mark a value such as toolCall.amount, but it marks '${name}'`);
    members.set(member, { ...members.get(member), ...schema, ...(type && { type }), ...(description && { description }) });
    if (options?.['required'] !== false) required.add(member);
  }
  const renamed = new Map<string, string>();
  const described = [...members].map(([member, schema]) => {
    const name = acceptedName(member, (one) => members.has(one) || renamed.has(one));
    if (name !== member) renamed.set(name, member);
    const hasType = ['type', 'anyOf', 'oneOf', 'allOf', '$ref'].some((keyword) => keyword in schema);
    return { name, isRequired: required.has(member), schema: completed(hasType ? schema : { type: 'string', ...schema }) as Schema };
  });
  // A reference such as #/$defs/item is resolved from the top.
  const definitions = ['$defs', 'definitions'].flatMap((keyword) => {
    const entries = described.flatMap(({ schema }) => Object.entries(schema[keyword] ?? {}));
    return entries.length === 0 ? [] : [[keyword, Object.fromEntries(entries)] as const];
  });
  const schema = {
    type: 'object',
    properties: Object.fromEntries(described.map((one) => [one.name, one.schema])),
    required: described.flatMap(({ name, isRequired }) => (isRequired ? [name] : [])),
    additionalProperties: false,
    ...Object.fromEntries(definitions),
  };
  return { schema, renamed };
}

function acceptedName(member: string, isTaken: (name: string) => boolean): string {
  if (/^[\w-]+$/.test(member) && member.length <= NAME_LENGTH_MAX) return member;
  const letters = member.normalize('NFKD').replace(/\p{M}/gu, '');
  const plain = letters.replace(/[^\w-]/g, '_').slice(0, NAME_LENGTH_MAX - 6);
  let name = plain;
  for (let count = 2; isTaken(name); count++) name = `${plain}_${count}`;
  return name;
}

/** Adds what OpenAI requires and JSON Schema does not, at any depth: `items` of an array and `properties` of an object. */
function completed(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(completed);
  if (typeof schema !== 'object' || schema === null) return schema;
  const entries = Object.entries(schema).map(([keyword, value]: [string, unknown]) => {
    if (keyword === 'type') return [keyword, Array.isArray(value) ? value.map(jsonTypeOf) : jsonTypeOf(value)];
    if (!WITH_NAMED_SCHEMAS.includes(keyword)) return [keyword, WITH_SCHEMAS.includes(keyword) ? completed(value) : value];
    return [keyword, Object.fromEntries(Object.entries(value ?? {}).map(([name, inner]) => [name, completed(inner)]))];
  });
  const given = Object.fromEntries(entries) as Schema;
  const types = [given['type']].flat();
  return {
    ...given,
    ...(types.includes('array') && { items: given['items'] ?? {} }),
    ...(types.includes('object') && { properties: given['properties'] ?? {} }),
  };
}

function jsonTypeOf(type: unknown): unknown {
  const name = String(type).toLowerCase();
  return JSON_TYPES.includes(name) ? name : (FEEL_TYPES.get(name) ?? type);
}
