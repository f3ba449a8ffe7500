/** The Java type of each kind of field, and its conversions. They may use the variable `calls`, an ApiCalls. */
import type { FieldType, Scalar } from '../../model.ts';

export interface JavaValue {
  readonly type: string;
  readonly boxed: string;
  /** The value of a field that nobody has set. */
  readonly zero: string;
  fromWire(value: string): string;
  /** `calls`: the ApiCalls that knows the plain texts beside a value of the codec. */
  toWire(value: string, calls: string): string;
}

const same = (value: string): string => value;
const plain = (type: string, boxed: string, zero: string): JavaValue => ({ type, boxed, zero, fromWire: same, toWire: same });
const converted = (type: string, zero: string, fromWire: JavaValue['fromWire'], toWire: JavaValue['toWire']): JavaValue => ({
  type,
  boxed: type,
  zero,
  fromWire,
  toWire,
});

const INT = plain('int', 'Integer', '0');
const LONG = plain('long', 'Long', '0L');
const SCALARS: Readonly<Record<Scalar, JavaValue>> = {
  string: plain('String', 'String', '""'),
  bool: plain('boolean', 'Boolean', 'false'),
  bytes: converted(
    'byte[]',
    'new byte[0]',
    (value) => `${value}.toByteArray()`,
    (value) => `ByteString.copyFrom(${value})`,
  ),
  double: plain('double', 'Double', '0.0'),
  int32: INT,
  uint32: INT,
  int64: LONG,
  uint64: LONG,
};

export function javaValue(type: FieldType): JavaValue {
  switch (type.kind) {
    case 'scalar':
      return SCALARS[type.scalar];
    case 'key':
      return LONG;
    case 'json':
      return converted(
        'Payload',
        'Payload.of(null)',
        (value) => `calls.readJson(${value})`,
        (value) => `calls.writeJson(${value})`,
      );
    case 'variables':
      return converted(
        'Payload',
        'Payload.of(null)',
        (value) => `calls.readVariables(${value})`,
        (value, calls) => `${calls}.writeVariables(${value})`,
      );
    case 'duration':
      return converted(
        'Duration',
        'Duration.ZERO',
        (value) => `Duration.ofMillis(${value})`,
        (value) => (type.scalar === 'int32' ? `ApiCalls.shortMillis(${value})` : `${value}.toMillis()`),
      );
    case 'time':
      return converted(
        'Instant',
        'Instant.EPOCH',
        (value) => `Instant.ofEpochMilli(${value})`,
        (value) => `${value}.toEpochMilli()`,
      );
    case 'enum':
      return converted(
        type.enum.name,
        `${type.enum.name}.fromWire(0)`,
        (value) => `${type.enum.name}.fromWire(${value})`,
        (value) => `${value}.toWire()`,
      );
    case 'message':
      return converted(
        type.message.name,
        'null',
        (value) => `new ${type.message.name}(${value}, calls)`,
        (value, calls) => `${value}.toWire(${calls}).build()`,
      );
  }
}
