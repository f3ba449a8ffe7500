/**
 * The dynamic table of HPACK: header fields that both sides remember (RFC 7541, section 2.3.2).
 * The encoder and the decoder of a connection have one each.
 */
import type { HeaderField } from './header-field.ts';
import { staticFields } from './hpack-tables.ts';

/** Default size of the table, bytes. Neither side of ours uses a larger one. */
export const TABLE_BYTES_MAX = 4096;
/** What a field counts beyond its texts, bytes (RFC 7541, section 4.1). */
const FIELD_OVERHEAD_BYTES = 32;
const SLOTS = TABLE_BYTES_MAX / FIELD_OVERHEAD_BYTES;

/** Size of a field in the table and in limits, bytes. */
export function fieldBytes({ name, value }: HeaderField): number {
  return name.length + value.length + FIELD_OVERHEAD_BYTES;
}

export class HeaderTable {
  readonly #fields: (HeaderField | undefined)[] = Array.from({ length: SLOTS });
  /** Number of fields that were ever added. The newest one is in the slot before it. */
  #added = 0;
  #count = 0;
  #bytes = 0;
  #bytesMax = TABLE_BYTES_MAX;

  /** Number of fields that were ever added. */
  get added(): number {
    return this.#added;
  }

  /** Sets the size, at most {@link TABLE_BYTES_MAX}. The oldest fields that do not fit are removed. */
  resize(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    this.#evict(bytesMax);
  }

  /** Returns the field with this index of the static and the dynamic table, if there is one. */
  field(index: number): HeaderField | undefined {
    if (index <= staticFields.length) return staticFields[index - 1];
    const age = index - staticFields.length;
    return age <= this.#count ? this.#fields[(this.#added - age) % SLOTS] : undefined;
  }

  /** Returns the index of the field that was added as number `number`, or 0 when it is gone. */
  indexOf(number: number): number {
    const age = this.#added - number;
    return age <= this.#count ? staticFields.length + age : 0;
  }

  /** Adds a field. A field that is larger than the table empties it. */
  add(field: HeaderField): void {
    const bytes = fieldBytes(field);
    this.#evict(this.#bytesMax - bytes);
    if (bytes > this.#bytesMax) return;
    this.#fields[this.#added % SLOTS] = field;
    this.#added++;
    this.#count++;
    this.#bytes += bytes;
  }

  #evict(bytesMax: number): void {
    while (this.#count > 0 && this.#bytes > bytesMax) {
      const slot = (this.#added - this.#count) % SLOTS;
      const oldest = this.#fields[slot];
      this.#fields[slot] = undefined;
      this.#count--;
      this.#bytes -= oldest === undefined ? 0 : fieldBytes(oldest);
    }
  }
}
