/** The classes of messages and enums. What is sent has fluent setters, and what is received has accessors. */
import type { Call, Enum, Field, Message } from '../../model.ts';
import { accessor, block, javadoc, memberName, spaced, wireClass } from './source.ts';
import { javaValue } from './values.ts';

/** The broker matches these in plain, so the codec checks that they show no sealed value. */
const MATCHED = new Set('id name signal_name correlation_key message_id business_id request_id error_code sequence queue tags'.split(' '));

/** Jackson 2 and 3 both read it. Unlike the accessors, the fields need no module for `Optional`. */
const AS_JSON =
  '@JsonAutoDetect(fieldVisibility = Visibility.ANY, getterVisibility = Visibility.NONE, isGetterVisibility = Visibility.NONE)';

const own = (field: Field): string => `this.${memberName(field.name)}`;
const isOptional = (field: Field): boolean => (field.hasPresence || field.zeroIsAbsent) && !field.isRequired && !field.isList;
/** Enums travel as numbers, which may be unknown. */
const wireAccessor = (field: Field): string => accessor(field) + (field.type.kind === 'enum' ? 'Value' : '');
const storedType = (field: Field): string => (field.isList ? `List<${javaValue(field.type).boxed}>` : javaValue(field.type).boxed);

function converting(field: Field, value: string, convert: (value: string) => string): string {
  if (!field.isList) return convert(value);
  return convert('each') === 'each' ? `List.copyOf(${value})` : `${value}.stream().map(each -> ${convert('each')}).toList()`;
}

export function enumClass({ name, doc, values }: Enum): string[] {
  const constant = (value: Enum['values'][number]): string => value.name.toUpperCase().replace(/^\d/, '_$&');
  const cases = (subject: string, lines: readonly string[]): string[] => block(`return switch (${subject})`, lines).with(-1, '};');
  const members = [
    [
      ...values.flatMap((value) => [...javadoc(value.doc), `${constant(value)},`]),
      '/** A value of a newer broker. It cannot be sent. */',
      'UNRECOGNIZED;',
    ],
    block(
      `static ${name} fromWire(int number)`,
      cases('number', [...values.map((value) => `case ${value.number} -> ${constant(value)};`), 'default -> UNRECOGNIZED;']),
    ),
    block(
      'int toWire()',
      cases('this', [
        ...values.map((value) => `case ${constant(value)} -> ${value.number};`),
        `case UNRECOGNIZED -> throw ApiCalls.invalid("a known ${name}, but got UNRECOGNIZED");`,
      ]),
    ),
  ];
  return [...javadoc(doc), ...block(`public enum ${name}`, spaced(members))];
}

export function messageClass(message: Message, calls: readonly Call[]): string[] {
  const { name, fields, isSent, isReceived } = message;
  const isFilter = calls.some(({ selection }) => selection?.filter === message);
  const members = [
    isFilter ? ['private final java.util.SortedSet<String> nulls = new java.util.TreeSet<>();'] : [],
    fields.map((field) => `private ${isSent ? '' : 'final '}${storedType(field)} ${memberName(field.name)};`),
    isSent ? ['/** Makes one in which nothing is set. */', `public ${name}() {}`] : [],
    isReceived ? block(`${name}(${wireClass(message.wire)} wire, ApiCalls calls)`, fields.map(reading)) : [],
    ...fields.flatMap((field) => [isReceived ? getter(message, field) : [], ...(isSent ? setters(message, field, isFilter) : [])]),
    isSent ? toWire(message) : [],
    emptyList(message, calls, isFilter),
    ...valueMethods(message),
  ];
  return [...javadoc(message.doc), ...(isReceived ? [AS_JSON] : []), ...block(`public final class ${name}`, spaced(members))];
}

/** For a bulk call's request and its filter: names a condition that was set to null, or to an empty list. */
function emptyList(message: Message, calls: readonly Call[], isFilter: boolean): string[] {
  const filter = calls.find(({ request }) => request === message)?.selection?.field;
  if (filter) return block('String emptyList()', [`return ${own(filter)} == null ? null : ${own(filter)}.emptyList();`]);
  if (!isFilter) return [];
  const named = (list: Field) => block(`if (${own(list)} != null && ${own(list)}.isEmpty())`, [`return "${memberName(list.name)}";`]);
  return block('String emptyList()', [
    ...message.fields.filter(({ isList }) => isList).flatMap(named),
    'return nulls.isEmpty() ? null : nulls.first();',
  ]);
}

function reading(field: Field): string {
  const raw = `wire.get${wireAccessor(field)}${field.isList ? 'List' : ''}()`;
  const value = converting(field, raw, javaValue(field.type).fromWire);
  const isPresent = field.hasPresence ? `wire.has${accessor(field)}()` : `${raw} != 0`;
  // Absent means false or 0 on the wire. Left out, it would get its default when the message is sent back.
  const hasDefault = field.defaultsToTrue || field.defaultNumber !== undefined;
  return `${own(field)} = ${isOptional(field) && !hasDefault ? `${isPresent} ? ${value} : null` : value};`;
}

function getter({ isSent }: Message, field: Field): string[] {
  const { type, boxed, zero } = javaValue(field.type);
  const value = isSent ? `${own(field)} == null ? ${field.isList ? 'List.of()' : zero} : ${own(field)}` : own(field);
  const [shown, result] = isOptional(field)
    ? [`Optional<${boxed}>`, `Optional.ofNullable(${own(field)})`]
    : [field.isList ? storedType(field) : type, value];
  return [...javadoc(field.doc), ...block(`public ${shown} ${memberName(field.name)}()`, [`return ${result};`])];
}

function setters(message: Message, field: Field, isFilter: boolean): string[][] {
  const name = memberName(field.name);
  const { type, boxed } = javaValue(field.type);
  const rivals = message.fields.filter((other) => other !== field && field.oneof !== undefined && other.oneof === field.oneof);
  const doc = field.isRequired && !field.doc.join(' ').includes('Required') ? [...field.doc, 'Required.'] : field.doc;
  const setter = (parameter: string, value: string, ...after: string[]): string[] => [
    ...javadoc(doc),
    ...block(`public ${message.name} ${name}(${parameter})`, [
      `${own(field)} = ${value};`,
      ...after,
      ...rivals.map((other) => `${own(other)} = null;`),
      'return this;',
    ]),
  ];
  if (type === 'Payload')
    return [
      field.isList
        ? setter('Collection<?> values', 'values.stream().map(Payload::of).toList()')
        : setter('Object value', 'Payload.of(value)'),
    ];
  if (field.isList) return [setter(`Collection<${boxed}> values`, 'List.copyOf(values)'), setter(`${boxed}... values`, 'List.of(values)')];
  const inPlace =
    field.type.kind === 'message' ? setter(`Consumer<${type}> settings`, `new ${type}()`, `settings.accept(${own(field)});`) : [];
  const noted = isFilter ? [`nulls.remove("${name}");`, ...block('if (value == null)', [`nulls.add("${name}");`])] : [];
  return [setter(`${type} value`, 'value', ...noted), inPlace];
}

const isCoded = ({ type }: Field): boolean => type.kind === 'variables' || (type.kind === 'message' && type.message.hasVariables);

/** Reads the matched texts from the wire, also those of parts such as `ref` and `tags`. `isAll`: the message itself is matched. */
function matchedTexts({ fields }: Message, wire: string, isAll: boolean): string[] {
  return fields.flatMap((field) => {
    const value = `${wire}.get${accessor(field)}${field.isList ? 'List' : ''}()`;
    const isMatched = isAll || MATCHED.has(field.name);
    if (field.type.kind === 'message') return field.isList || isCoded(field) ? [] : matchedTexts(field.type.message, value, isMatched);
    return isMatched && javaValue(field.type).type === 'String' ? [value] : [];
  });
}

function toWire(message: Message): string[] {
  const { name, fields } = message;
  const tenant = fields.find((field) => field.isTenant);
  const keys = message.hasVariables ? matchedTexts(message, 'wire', false) : [];
  const writing = (field: Field): string[] => {
    const set = (value: string): string => `wire.${field.isList ? 'addAll' : 'set'}${wireAccessor(field)}(${value});`;
    if (field === tenant) return [`calls.tenant().ifPresent(wire::set${accessor(field)});`];
    const calls = isCoded(field) && keys.length > 0 ? 'coded' : 'calls';
    const statement = set(converting(field, own(field), (value) => javaValue(field.type).toWire(value, calls)));
    if (field.isRequired) return [`ApiCalls.require(${own(field)}, "${memberName(field.name)} of ${name}");`, statement];
    if (field.defaultNumber) return [set(`${own(field)} == null ? ${field.defaultNumber} : ${own(field)}`)];
    if (field.defaultsToTrue) return [set(`${own(field)} == null || ${own(field)}`)];
    const orEmpty = set(`(${own(field)} == null ? new ${storedType(field)}() : ${own(field)}).toWire(calls).build()`);
    if (field.isSentEmpty) return [orEmpty];
    const sibling = fields.find((other) => other.name === field.sentEmptyWith);
    if (sibling) return block(`if (${own(field)} != null || ${own(sibling)} != null && !${own(sibling)}.isEmpty())`, [orEmpty]);
    return block(`if (${own(field)} != null)`, [statement]);
  };
  return block(`${wireClass(message.wire)}.Builder toWire(ApiCalls ${tenant ? 'outer' : 'calls'})`, [
    ...(tenant ? [`var calls = outer.forTenant(${own(tenant)});`] : []),
    `var wire = ${wireClass(message.wire)}.newBuilder();`,
    ...fields.filter((field) => !isCoded(field)).flatMap(writing),
    ...(keys.length > 0 ? [`var coded = calls.withKeys(${keys.join(', ')});`] : []),
    ...fields.filter(isCoded).flatMap(writing),
    'return wire;',
  ]);
}

function valueMethods({ name, fields }: Message): string[][] {
  const names = fields.map((field) => memberName(field.name));
  const override = (head: string, value: string): string[] => ['@Override', ...block(`public ${head}`, [`return ${value};`])];
  return [
    block('private Object[] fieldValues()', [`return new Object[] {${names.join(', ')}};`]),
    override('boolean equals(Object other)', `other instanceof ${name} same && Arrays.deepEquals(fieldValues(), same.fieldValues())`),
    override('int hashCode()', 'Arrays.deepHashCode(fieldValues())'),
    override('String toString()', `ApiCalls.describe("${name}", "${names.join(' ')}", fieldValues())`),
  ];
}
