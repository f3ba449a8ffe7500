/** The binary form of the rows in a partition's state store. It is msgpack, with or without the names of the members. */
import { Packr, RESET_BUFFER_MODE } from 'msgpackr';
import type { Allocate } from './row-key.ts';
import type { Row } from './state-store.ts';

/**
 * Numbers stay numbers (integers above 32 bits are stored as doubles, exact up to 2^53). Bigints of
 * any size and Uint8Arrays keep their type. A member must not have the name `__proto__`, and
 * strings must not have lone surrogates: these would be lost.
 */
const packr = new Packr({ useRecords: false, moreTypes: true, useBigIntExtension: true, int64AsType: 'bigint' });

/** Encodes a row with the names of its members. */
export function encodeRow(row: Row): Buffer {
  return packr.pack(row);
}

/** Decodes a row of {@link encodeRow}. Throws when the bytes are damaged. */
export function decodeRow(bytes: Uint8Array): Row {
  return packr.unpack(bytes) as Row;
}

/**
 * Limit of forms. Rows of further forms have their names with them. There can be any number of
 * forms, because users name the headers of jobs.
 */
const FORMS_MAX = 1_024;

/** The names of a row's members, in the order of their values. */
export type RowForm = readonly string[];

/**
 * Encodes rows without the names of their members. They take half the space and half the time to
 * read. The names are the forms, which grow while rows are encoded. They must be stored with the
 * rows: without its form, a row cannot be read. The codec also reads rows of {@link encodeRow}.
 */
export class RowCodec {
  #forms: readonly RowForm[];
  readonly #packr: Packr;

  /** `forms`: the forms that were stored with the rows. */
  constructor(forms: readonly RowForm[]) {
    this.#forms = forms;
    this.#packr = new Packr({
      getStructures: () => copyOf(this.#forms),
      saveStructures: (known: {}[]) => {
        this.#forms = copyOf(known as string[][]);
      },
      maxSharedStructures: FORMS_MAX,
      mapsAsObjects: true,
      moreTypes: true,
      useBigIntExtension: true,
      int64AsType: 'bigint',
    });
  }

  /** All known forms. They are only appended. A new list means that it must be stored again. */
  get forms(): readonly RowForm[] {
    return this.#forms;
  }

  encode(row: Row, allocate: Allocate): Buffer {
    // The next row overwrites this one in the memory of the package.
    const packed = this.#packr.pack(row, RESET_BUFFER_MODE);
    const bytes = allocate(packed.length);
    bytes.set(packed);
    return bytes;
  }

  /** Decodes a row. Throws when the bytes are damaged or have an unknown form. */
  decode(bytes: Uint8Array): Row {
    return this.#packr.unpack(bytes) as Row;
  }
}

function copyOf(forms: readonly RowForm[]): string[][] {
  return forms.map((names) => [...names]);
}
