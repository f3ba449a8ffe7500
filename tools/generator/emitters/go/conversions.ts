/** The functions that convert typed messages for the wire, and back. */
import type { Enum, Field, Message } from '../../model.ts';
import { camel } from '../../text.ts';
import { fromWire, toWire } from './fields.ts';
import { block, exported, wireField, wireType } from './names.ts';

/** The broker matches these texts, so the codec checks them for sealed values. See "Keys" in docs/reference/codec-format.md. */
const MATCHED = /^(?:(?:business_|message_|request_)?id|(?:signal_)?name|correlation_key|error_code|tags|values|sequence|queue)$/;

const hasVariables = ({ type }: Field) => type.kind === 'variables' || (type.kind === 'message' && type.message.hasVariables);

/** Tells the codec the tenant and the keys that go with the variables. */
function scope(fields: readonly Field[], from: string): string[] {
  return fields.flatMap(({ name, wireName, type, isList, isTenant }) => {
    const value = `${from}.Get${wireField(wireName)}()`;
    if (isTenant) return [`c.tenantID = ${value}`];
    if (type.kind === 'message' && !isList) return scope(type.message.fields, value);
    const isKey = type.kind === 'scalar' && type.scalar === 'string' && MATCHED.test(name);
    return isKey ? [`c.keys = append(c.keys, ${value}${isList ? '...' : ''})`] : [];
  });
}

export function writer(message: Message): string[] {
  const plain = message.fields.filter((field) => !hasVariables(field));
  return block(`func (m ${exported(message.name)}) toWire(c converter) *${wireType(message.wire)} {`, [
    `w := &${wireType(message.wire)}{}`,
    ...plain.flatMap((field) => toWire(field, message)),
    ...(message.hasVariables ? scope(plain, 'w') : []),
    ...message.fields.filter(hasVariables).flatMap((field) => toWire(field, message)),
    'return w',
  ]);
}

export function reader(message: Message): string[] {
  return block(`func ${camel(message.name)}From(c converter, w *${wireType(message.wire)}) (m ${exported(message.name)}) {`, [
    ...message.fields.flatMap((field) => fromWire(field, message)),
    'return m',
  ]);
}

export function enumTable({ name, wire, values }: Enum): string[] {
  const entries = values.map(
    (value) => `{${value.number}, ${value.name === 'unspecified' ? '""' : exported(name) + exported(value.name)}},`,
  );
  return block(`var ${camel(name)}Names = enum[${wireType(wire)}, ${exported(name)}]{`, entries);
}
