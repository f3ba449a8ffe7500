/**
 * Shrinks the most numerous rows of the store. They contain the value of a record, most of whose fields have their defaults. That value is
 * stored in the log's binary form, which omits defaults. Decoded values then share the default objects in memory, as new ones do.
 */

import { TABLES } from '../../../core/engine/state/tables.ts';
import { ByteReader, ByteWriter } from '../../../core/protocol/bytes.ts';
import type { Field } from '../../../core/protocol/field.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { idReservation } from '../../../core/protocol/values/run-id.ts';
import type { Allocate } from './row-key.ts';
import type { Row } from './state-store.ts';

/**
 * The table of paged-out process instances. A page has all rows of one instance in a flat list, `rows`: table, key, row, table, key, row.
 */
export const PAGES = 1_000;

const CODECS = new Map<number, Field<unknown>>([
  [TABLES.jobs, valueTypes.JOB.codec],
  [TABLES.creations, valueTypes.PROCESS_INSTANCE_CREATION.codec],
  [TABLES['create-requests'], valueTypes.PROCESS_INSTANCE_CREATION.codec],
  [TABLES.messages, valueTypes.MESSAGE.codec],
  [TABLES['run-ids'], idReservation],
]);

interface Members {
  value?: unknown;
  readonly rows?: readonly unknown[];
}

const scratch = new ByteWriter();

/** Returns the row to store. */
export function packValues(table: number, row: Members, allocate: Allocate): Row {
  if (table === PAGES)
    return { ...row, rows: row.rows?.map((one, at, all) => (at % 3 < 2 ? one : packValues(all[at - 2] as number, one as Row, allocate))) };
  const codec = CODECS.get(table);
  if (codec === undefined) return row;
  scratch.reset();
  codec.write(scratch, row.value);
  const value = allocate(scratch.length);
  value.set(scratch.view(0, scratch.length));
  return { ...row, value };
}

/** Changes a row that was just decoded, and returns it. */
export function unpackValues(table: number, row: Members): Row {
  if (table === PAGES) {
    const { rows = [] } = row;
    for (let at = 0; at < rows.length; at += 3) unpackValues(rows[at] as number, rows[at + 2] as Row);
  }
  const codec = CODECS.get(table);
  if (codec !== undefined && row.value instanceof Uint8Array) row.value = codec.read(new ByteReader(row.value));
  return row;
}
