/**
 * Generates the encoder, decoder and constructors of a shape (an object with a fixed list of fields, see `field.ts`) as straight-line
 * JavaScript, once, when the shape is declared. It takes names from our own declarations only.
 *
 * Every record passes here several times. A loop over field names, shared by all shapes, would make each property access megamorphic. A
 * function that is written out for one shape sees objects of one hidden class, and costs a fifth of that.
 */
import type { ByteReader, ByteWriter } from './bytes.ts';

/** What a shape needs of each of its fields. */
export interface CompiledField {
  readonly initial: unknown;
  write(out: ByteWriter, value: unknown): void;
  read(input: ByteReader): unknown;
  /** The method of the writer and of the reader that `write` and `read` only call. A shape calls it directly. */
  readonly method?: 'signed' | 'text' | 'longText' | undefined;
  /** Whether a value stands for the initial one. Default: only that one itself does. */
  readonly isUnset?: (value: unknown) => boolean;
}

/** The functions of one shape; each object they make has all members, in wire order. */
export interface CompiledShape {
  /** The value whose members all have their initial values. */
  readonly initial: object;
  /** A whole value from some of its members. */
  readonly complete: (draft: object) => object;
  /** A value with the members of another one. Unlike a spread, it has the hidden class of all other values. */
  readonly copy: (value: object) => object;
  /**
   * Writes the number of fields, a bit for each field, and the fields whose bit is set. The other fields are equal to those of `base`,
   * which is by default the initial value: most fields of most records are unset.
   */
  readonly write: (out: ByteWriter, value: object, base?: object) => void;
  /**
   * Reads what was written, also by versions that know fewer fields, or wrote all of them. `reused`: a value other than the base,
   * which is overwritten and returned.
   */
  readonly read: (input: ByteReader, base?: object, reused?: object) => object;
}

/** Added to the number of fields when bits follow it. Versions before 0.2 wrote the number alone. */
const HAS_BITS = 64;
const BITS = 8;

const IDENTIFIER = /^[a-z][A-Za-z0-9]*$/;

/** Compiles a shape from its fields in wire order. */
export function compileShape(names: readonly string[], fields: readonly CompiledField[]): CompiledShape {
  const odd = names.find((name) => !IDENTIFIER.test(name));
  if (odd !== undefined) throw new Error(`Expected the name of a field to be an identifier, but it is '${odd}'`);
  if (names.length >= HAS_BITS) throw new Error(`Expected fewer than ${HAS_BITS} fields, but there are ${names.length}`);
  const members = (member: (name: string, index: number) => string): string => names.map(member).join('\n');
  const groups = Array.from({ length: Math.ceil(names.length / BITS) }, (_, group) => names.slice(group * BITS, (group + 1) * BITS));
  const isSet = (index: number): string => `(b${Math.floor(index / BITS)} & ${1 << (index % BITS)})`;
  const isAsBase = (name: string, index = names.indexOf(name)): string =>
    `value.${name} === base.${name}${fields[index]?.isUnset ? ` || (f${index}.isUnset(value.${name}) && f${index}.isUnset(base.${name}))` : ''}`;
  const bitsOf = (group: readonly string[]): string => group.map((name, index) => `(${isAsBase(name)} ? 0 : ${1 << index})`).join(' | ');
  const writeOf = (name: string, index: number): string => {
    const method = fields[index]?.method;
    return method === undefined ? `f${index}.write(out, value.${name})` : `out.${method}(value.${name})`;
  };
  const readOf = (index: number): string => {
    const method = fields[index]?.method;
    return method === undefined ? `f${index}.read(input)` : `input.${method}()`;
  };
  const head = String(HAS_BITS + names.length);
  const source = `
    ${members((_name, index) => `const f${index} = fields[${index}], i${index} = f${index}.initial;`)}
    const complete = (draft) => ({${members((name, index) => `${name}: draft.${name} === undefined ? i${index} : draft.${name},`)}});
    const initial = complete({});
    return {
      initial,
      complete,
      copy: (value) => ({${members((name) => `${name}: value.${name},`)}}),
      write(out, value, base = initial) {
        if (value === base) { ${writeBytes([head, ...groups.map(() => '0')])} return; }
        ${groups.map((group, index) => `const b${index} = ${bitsOf(group)};`).join('\n')}
        ${writeBytes([head, ...groups.map((_, index) => `b${index}`)])}
        ${members((name, index) => `if (${isSet(index)} !== 0) ${writeOf(name, index)};`)}
      },
      read(input, base = initial, reused) {
        const head = input.byte();
        const isOwn = head === ${HAS_BITS + names.length};
        ${groups.map((_, index) => `const b${index} = isOwn ? input.byte() : bits(input, head, ${index});`).join('\n')}
        if (!isOwn) skipBits(input, head, ${groups.length});
        ${members((name, index) => `const v${index} = ${isSet(index)} !== 0 ? ${readOf(index)} : base.${name};`)}
        if (reused === undefined) return {${members((name, index) => `${name}: v${index},`)}};
        ${members((name, index) => `reused.${name} = v${index};`)}
        return reused;
      },
    };`;
  // This is safe: the source has no outside input, only the names that were checked above.
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function('fields', 'bits', 'skipBits', source)(fields, readBits, skipBits) as CompiledShape;
}

/** Returns the statements that write some bytes, three with each call, because three bytes always fit into V8's small integers. */
function writeBytes(bytes: readonly string[]): string {
  const first = bytes.slice(0, 3).map((byte, index) => `${byte} << ${index * BITS}`);
  return first.length === 0 ? '' : `out.lowBytes(${first.join(' | ')}, ${first.length}); ${writeBytes(bytes.slice(3))}`;
}

/** Says which of eight fields follow. `head` is the first byte of the shape. */
function readBits(input: ByteReader, head: number, group: number): number {
  const count = (head % HAS_BITS) - group * BITS;
  if (count <= 0) return 0;
  if (head >= HAS_BITS) return input.byte();
  return count >= BITS ? 0xff : (1 << count) - 1;
}

/** Passes over the bits of fields that only a newer version knows. */
function skipBits(input: ByteReader, head: number, groups: number): void {
  for (let left = head - HAS_BITS - groups * BITS; left > 0; left -= BITS) input.byte();
}
