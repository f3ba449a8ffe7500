/** Names, types and blocks of Rust, and the names that prost gives. */
import type { Doc, Field, FieldType, Message, Scalar, WireName } from '../../model.ts';
import { pascal, prefixed, snake } from '../../text.ts';

const KEYWORDS = new Set(
  `abstract as async await become box break const continue do dyn else enum false final fn for gen if impl in let loop macro match mod move
  mut override priv pub ref return static struct trait true try type typeof unsafe unsized use virtual where while yield`.split(/\s+/),
);
/** These cannot be raw identifiers. */
const PATH_KEYWORDS = new Set(['crate', 'extern', 'self', 'super']);

const SCALARS: Record<Scalar, string> = {
  string: 'String',
  bool: 'bool',
  bytes: 'Vec<u8>',
  double: 'f64',
  int32: 'i32',
  uint32: 'u32',
  int64: 'i64',
  uint64: 'u64',
};
const MEANINGS = { json: 'Json', variables: 'Json', duration: 'Duration', time: 'SystemTime', key: 'i64' };

export function identifier(name: string): string {
  const word = snake(name);
  if (PATH_KEYWORDS.has(word)) return `${word}_`;
  return KEYWORDS.has(word) ? `r#${word}` : word;
}

export function block(head: string, body: readonly string[], end = ''): string[] {
  return [`${head} {`, ...prefixed('    ', body), `}${end}`];
}

export function docOf(doc: Doc): string[] {
  // rustdoc would run an indented line as a test, and hide a word in angle brackets.
  const lines = doc.map((line) => line.trim().replace(/"<\w+>"/g, '`$&`'));
  return prefixed('/// ', lines);
}

/** The type of one value of a field. */
export function itemType(type: FieldType): string {
  if (type.kind === 'scalar') return SCALARS[type.scalar];
  if (type.kind === 'enum') return type.enum.name;
  return type.kind === 'message' ? type.message.name : MEANINGS[type.kind];
}

/** A time has no default that a request could begin with. */
export function isOption(field: Field, owner: Message): boolean {
  if (field.isList || field.isRequired) return false;
  return field.hasPresence || field.zeroIsAbsent || (field.type.kind === 'time' && owner.isSent);
}

export function wireType(wire: WireName): string {
  const path = wire.path.map((name, index) => (index === wire.path.length - 1 ? pascal(name) : identifier(name)));
  return ['contract', ...wire.package.split('.'), ...path].join('::');
}
