/** Converts between the types of `api` and those of prost, and finds what the client fills in or encodes. */
import type { Enum, Field, Message, Model } from '../../model.ts';
import { pascal } from '../../text.ts';
import { block, identifier, isOption, wireType } from './syntax.ts';

/** Texts that the broker matches. The codec checks that they have no sealed value. */
const PLAIN_KEY = /^(id|name|signal_name|correlation_key|message_id|business_id|error_code|tags|values|sequence|queue)$/;

export function conversions({ enums, messages }: Model): string[] {
  const ofMessage = (message: Message) => [
    ...(message.isSent ? intoWire(message) : []),
    ...(message.isReceived ? fromWire(message) : []),
    ...visitOf(message),
  ];
  return [...enums.flatMap(ofEnum), ...messages.flatMap(ofMessage)];
}

function implOf(trait: string, name: string, method: string, body: readonly string[]): string[] {
  return ['', ...block(`impl ${trait} for ${name}`, block(`fn ${method}`, body))];
}

function ofEnum({ name, values }: Enum): string[] {
  const numbers = [...values.map((value) => `Self::${pascal(value.name)} => ${value.number},`), 'Self::Unrecognized(number) => number,'];
  const variants = [...values.map((value) => `${value.number} => Self::${pascal(value.name)},`), '_ => Self::Unrecognized(wire),'];
  return [
    ...implOf('IntoWire<i32>', name, 'into_wire(self) -> Result<i32, Error>', block('Ok(match self', numbers, ')')),
    ...implOf('FromWire<i32>', name, 'from_wire(wire: i32) -> Self', block('match wire', variants)),
  ];
}

function isSameOnWire({ type }: Field): boolean {
  return type.kind === 'scalar' || type.kind === 'key';
}

function variantOf({ wire }: Message, { oneof = '', wireName }: Field): string {
  return `${wireType({ ...wire, path: [...wire.path, oneof] })}::${pascal(wireName)}`;
}

/** The value that a field with presence gets if it is left out. */
function optionalDefaultOf({ hasPresence, defaultsToTrue, defaultNumber }: Field): boolean | number | undefined {
  return hasPresence ? defaultsToTrue || defaultNumber : undefined;
}

function hasDefaults({ type }: Field): boolean {
  return type.kind === 'message' && type.message.fields.some((field) => optionalDefaultOf(field) !== undefined);
}

/** Statements that give each absent message with defaults an empty one. `nameOf` names a field in `holder`. */
function fillsOf({ fields }: Message, holder: string, nameOf: (field: Field) => string): string[] {
  return fields.filter(hasDefaults).flatMap((field) => {
    const fill = `${holder}.${identifier(nameOf(field))}.get_or_insert_default();`;
    const sibling = fields.find(({ name }) => name === field.sentEmptyWith);
    if (sibling) return block(`if !${holder}.${identifier(nameOf(sibling))}.is_empty()`, [fill]);
    return field.isSentEmpty ? [fill] : [];
  });
}

function intoWire(message: Message): string[] {
  const type = wireType(message.wire);
  const sent = (field: Field) => {
    const zero = field.type.kind === 'time' ? 'std::time::UNIX_EPOCH' : '0';
    const own = `self.${identifier(field.name)}${isOption(field, message) && !field.hasPresence ? `.unwrap_or(${zero})` : ''}`;
    if (optionalDefaultOf(field) !== undefined) return `${own}.or(Some(${optionalDefaultOf(field)}))`;
    if (field.defaultNumber) return `if ${own} == 0 { ${field.defaultNumber} } else { ${own} }`;
    const value = isSameOnWire(field) ? own : `${own}.into_wire()?`;
    return field.hasPresence && field.isRequired ? `Some(${value})` : value;
  };
  const plain = message.fields.filter(({ oneof }) => oneof === undefined).map((field) => `${identifier(field.wireName)}: ${sent(field)},`);
  const oneofs = [...new Set(message.fields.flatMap(({ oneof }) => oneof ?? []))].map((oneof) => {
    const members = message.fields.filter((field) => field.oneof === oneof);
    const values = members.map((field) => `Option::map(${sent(field)}, ${variantOf(message, field)})`);
    return `${identifier(oneof)}: one_of("${members.map(({ name }) => name).join(', ')}", [${values.join(', ')}])?,`;
  });
  const fills = fillsOf(message, 'self', ({ name }) => name);
  const body = [...fills, ...block(`Ok(${type}`, [...plain, ...oneofs, '..Default::default()'], ')')];
  return implOf(`IntoWire<${type}>`, message.name, `into_wire(${fills.length > 0 ? 'mut ' : ''}self) -> Result<${type}, Error>`, body);
}

function fromWire(message: Message): string[] {
  const type = wireType(message.wire);
  const values = message.fields.map((field) => {
    let value = `wire.${identifier(field.oneof ?? field.wireName)}`;
    if (field.oneof) value = `match &${value} { Some(${variantOf(message, field)}(one)) => Some(one.clone()), _ => None }`;
    if (field.hasPresence && field.isRequired) value = `${value}.unwrap_or_default()`;
    // Absent on the wire means false or 0, and must not become the default when the message is sent again.
    if (optionalDefaultOf(field) !== undefined) value = `Some(${value}.unwrap_or_default())`;
    if (!field.hasPresence && isOption(field, message)) value = `Some(${value}).filter(|number| *number != 0)`;
    return `${identifier(field.name)}: ${isSameOnWire(field) ? value : `FromWire::from_wire(${value})`},`;
  });
  const fills = fillsOf(message, 'wire', ({ wireName }) => wireName);
  const parameter = `${fills.length > 0 ? 'mut ' : ''}${values.length > 0 ? 'wire' : '_'}: ${type}`;
  return implOf(`FromWire<${type}>`, message.name, `from_wire(${parameter}) -> Self`, [...fills, ...block('Self', values)]);
}

function visitOf(message: Message): string[] {
  const body = visitsOf(message);
  if (body.length === 0) return ['', `impl Visit for ${message.name} {}`];
  return implOf('Visit', message.name, "visit<'a>(&'a mut self, parts: &mut Parts<'a>)", body);
}

/** The tenant comes first, because the other parts belong to it. */
function visitsOf(message: Message): string[] {
  const fields = message.fields.toSorted((one, other) => Number(other.isTenant) - Number(one.isTenant));
  return fields.flatMap((field) => {
    const { type } = field;
    const own = `self.${identifier(field.name)}`;
    if (message.isSent && field.isTenant) return [`parts.${isOption(field, message) ? 'optional_tenant' : 'tenant'}(&mut ${own});`];
    const isKey = message.isSent && type.kind === 'scalar' && type.scalar === 'string' && PLAIN_KEY.test(field.name);
    const hasParts = type.kind === 'message' && visitsOf(type.message).length > 0;
    if (hasParts && field.isList) return [`parts.items(&mut ${own});`];
    if (field.isSentEmpty && hasParts) return [`parts.filter(&mut ${own});`];
    return isKey || hasParts || type.kind === 'variables' ? [`${own}.visit(parts);`] : [];
  });
}
