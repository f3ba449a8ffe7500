/** How Python spells the name, type, default and documentation of a field. */
import type { Doc, Field, FieldType, Message, Scalar } from '../../model.ts';
import { prefixed, respell } from '../../text.ts';

const RESERVED = new Set(
  `and as assert async await break class continue def del elif else except finally for from global if import in is lambda nonlocal
  not or pass raise return self try while with yield bool bytes datetime dict float int str timedelta tuple`.split(/\s+/),
);
const SCALARS: Partial<Record<Scalar, string>> = { string: 'str', bool: 'bool', bytes: 'bytes', double: 'float' };
const ZEROS: Readonly<Record<string, string>> = {
  str: '""',
  bool: 'False',
  bytes: 'b""',
  float: '0.0',
  int: '0',
  timedelta: 'timedelta(0)',
  Any: 'None',
  'dict[str, Any]': 'dataclasses.field(default_factory=dict)',
};

/** Texts of the wire that a caller may also give as results show them: as a `datetime`, or as a name in snake_case. */
const TEXT_FORMS: Readonly<Record<string, 'iso_time' | 'field_name'>> = {
  due_date: 'iso_time',
  follow_up_date: 'iso_time',
  field: 'field_name',
};

export function textFormOf({ name, type }: Field): string | undefined {
  return type.kind === 'scalar' && type.scalar === 'string' ? TEXT_FORMS[name] : undefined;
}

/** PEP 8 puts an underscore behind a name that is taken. */
export function identifier(name: string): string {
  return RESERVED.has(name) ? `${name}_` : name;
}

export function indented(lines: readonly string[]): string[] {
  return prefixed('    ', lines);
}

export function docstring(doc: Doc): string[] {
  const [first, ...rest] = respell(doc, identifier).map((line) =>
    line.replace(/\\|"(?="")|"$/g, '\\$&').replace(/\b(true|false)(?=[:.,])/g, (word) => (word === 'true' ? 'True' : 'False')),
  );
  if (first === undefined) return [];
  return rest.length === 0 ? [`"""${first}"""`] : [`"""${first}`, ...rest, '"""'];
}

/** What a caller gives can have more forms than what it gets. */
export function itemType(type: FieldType, isReceived: boolean): string {
  switch (type.kind) {
    case 'scalar':
      return SCALARS[type.scalar] ?? 'int';
    case 'key':
      return 'int';
    case 'json':
      return 'Any';
    case 'variables':
      return isReceived ? 'dict[str, Any]' : 'Record';
    case 'duration':
      return isReceived ? 'timedelta' : 'Duration';
    case 'time':
      return 'datetime';
    case 'enum':
      return type.enum.name;
    case 'message':
      return type.message.name;
  }
}

/** As a parameter, or as an attribute of a message that is only sent. */
export function parameter(field: Field): string {
  const [name, item] = [identifier(field.name), textFormOf(field) === 'iso_time' ? 'datetime | str' : itemType(field.type, false)];
  if (field.isList) return `${name}: Sequence[${item}]${field.isRequired ? '' : ' = ()'}`;
  return `${name}: ${field.isRequired ? item : `${optional(item)} = None`}`;
}

export function attribute(field: Field, { isSent, isReceived }: Message): string {
  if (!isReceived) return parameter(field);
  const [name, item] = [identifier(field.name), itemType(field.type, true)];
  const hasDefault = isSent && !field.isRequired;
  if (field.isList) return `${name}: tuple[${item}, ...]${hasDefault ? ' = ()' : ''}`;
  if (mayBeAbsent(field)) return `${name}: ${optional(item)} = None`;
  if (!hasDefault) return `${name}: ${item}`;
  const zero = field.type.kind === 'enum' ? `"${field.type.enum.values[0]?.name}"` : ZEROS[item];
  return zero === undefined ? `${name}: ${optional(item)} = None` : `${name}: ${item} = ${zero}`;
}

export function mayBeAbsent({ isRequired, isList, hasPresence, zeroIsAbsent }: Field): boolean {
  return !isRequired && !isList && (hasPresence || zeroIsAbsent);
}

function optional(type: string): string {
  return type === 'Any' ? type : `${type} | None`;
}
