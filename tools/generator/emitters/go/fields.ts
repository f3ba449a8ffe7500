/** The Go type of a field, and its conversion. In generated code `m` is the typed message, `w` that of the wire, and `c` converts. */
import type { Field, FieldType, Message } from '../../model.ts';
import { camel } from '../../text.ts';
import { block, exported, wireField, wireType } from './names.ts';

/** One value of a field. */
interface Shape {
  readonly type: string;
  /** Present if a value of the type itself can stand for "absent". */
  readonly isSet?: (value: string) => string;
  readonly toWire?: (value: string) => string;
  readonly fromWire?: (value: string) => string;
}

const isNotNil = (value: string) => `${value} != nil`;
const through = (name: string) => (value: string) => `${name}(${value})`;

function shapeOf(type: FieldType, owner: Message): Shape {
  switch (type.kind) {
    case 'scalar':
      return type.scalar === 'bytes' ? { type: '[]byte', isSet: isNotNil } : { type: type.scalar.replace('double', 'float64') };
    case 'key':
      return { type: 'int64', isSet: (value) => `${value} != 0` };
    case 'json':
      return { type: owner.isSent ? 'any' : 'json.RawMessage', isSet: isNotNil, toWire: through('c.json'), fromWire: through('rawJSON') };
    case 'variables':
      return { type: owner.isSent ? 'any' : 'Variables', isSet: isNotNil, toWire: through('c.encode'), fromWire: through('c.variables') };
    case 'duration':
      return { type: 'time.Duration', toWire: (value) => `milliseconds[${type.scalar}](c, ${value})`, fromWire: through('duration') };
    case 'time':
      return {
        type: 'time.Time',
        isSet: (value) => `!${value}.IsZero()`,
        toWire: (value) => `${value}.UnixMilli()`,
        fromWire: through('time.UnixMilli'),
      };
    case 'enum':
      return {
        type: exported(type.enum.name),
        isSet: (value) => `${value} != ""`,
        toWire: (value) => `${camel(type.enum.name)}Names.toWire(c, ${value})`,
        fromWire: through(`${camel(type.enum.name)}Names.fromWire`),
      };
    case 'message':
      return {
        type: exported(type.message.name),
        toWire: (value) => `${value}.toWire(c)`,
        fromWire: (value) => `${camel(type.message.name)}From(c, ${value})`,
      };
  }
}

/** A filter is always sent, so that it gets the tenant. In a response, an absent text or flag reads as its zero value. */
function isPointer(field: Field, owner: Message): boolean {
  const { type, isSet } = shapeOf(field.type, owner);
  const isFilter = field.isSentEmpty && field.type.kind === 'message' && field.type.message.fields.some((inner) => inner.isTenant);
  if (!field.hasPresence || field.isRequired || field.isTenant || isFilter || isSet) return false;
  return owner.isSent || !['string', 'bool'].includes(type);
}

export function typeOf(field: Field, owner: Message): string {
  return (field.isList ? '[]' : isPointer(field, owner) ? '*' : '') + shapeOf(field.type, owner).type;
}

export function toWire(field: Field, owner: Message): string[] {
  const shape = shapeOf(field.type, owner);
  const [own, name] = [`m.${exported(field.name)}`, wireField(field.wireName)];
  if (field.isList) return convertList(`w.${name}`, own, shape.toWire);
  const fallback = field.defaultsToTrue || field.defaultNumber;
  if (fallback && field.hasPresence) return [`w.${name} = Ptr(valueOr(${own}, ${fallback}))`];
  const isMessage = field.type.kind === 'message';
  if (isPointer(field, owner) && (field.isSentEmpty || field.sentEmptyWith !== undefined)) {
    const sent = [`w.${name} = valueOr(${own}, ${shape.type}{}).toWire(c)`];
    return field.sentEmptyWith === undefined ? sent : block(`if ${own} != nil || m.${exported(field.sentEmptyWith)} != "" {`, sent);
  }
  const given = field.isTenant ? `c.Tenant(${own})` : isPointer(field, owner) && !isMessage ? `*${own}` : own;
  const value = shape.toWire?.(given) ?? given;
  const statement =
    field.oneof === undefined
      ? `w.${name} = ${field.hasPresence && !isMessage && shape.type !== '[]byte' ? `Ptr(${value})` : value}`
      : `w.${wireField(field.oneof)} = &${wireType(owner.wire)}_${name}{${name}: ${value}}`;
  if (field.defaultNumber) return [statement, ...block(`if w.${name} == 0 {`, [`w.${name} = ${field.defaultNumber}`])];
  const condition = sendCondition(field, owner, own);
  return condition === undefined ? [statement] : block(`if ${condition} {`, [statement]);
}

function sendCondition(field: Field, owner: Message, own: string): string | undefined {
  if (field.isRequired || !(field.hasPresence || field.type.kind === 'time')) return undefined;
  if (field.isTenant) return `c.Tenant(${own}) != ""`;
  return isPointer(field, owner) ? isNotNil(own) : shapeOf(field.type, owner).isSet?.(own);
}

export function fromWire(field: Field, owner: Message): string[] {
  const shape = shapeOf(field.type, owner);
  const [own, given] = [`m.${exported(field.name)}`, `w.Get${wireField(field.wireName)}()`];
  if (field.isList) return convertList(own, given, shape.fromWire);
  const value = shape.fromWire?.(given) ?? given;
  const isPresent = `has(w, "${field.wireName}")`;
  if (isPointer(field, owner)) return block(`if ${isPresent} {`, [`${own} = Ptr(${value})`]);
  const keepsZero = shape.type === 'any' || ((field.hasPresence || field.zeroIsAbsent) && ['time', 'enum'].includes(field.type.kind));
  return keepsZero ? block(`if ${isPresent} {`, [`${own} = ${value}`]) : [`${own} = ${value}`];
}

function convertList(target: string, source: string, convert: Shape['toWire']): string[] {
  if (convert === undefined) return [`${target} = ${source}`];
  return block(`for _, item := range ${source} {`, [`${target} = append(${target}, ${convert('item')})`]);
}
