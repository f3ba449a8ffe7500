/**
 * Stores several variables in one SQLite row, which saves CPU. Variables that are written after their instance has ended never change. From
 * feature level 3, those with consecutive keys share a pack: a row of `variable_pack`, whose key is that of the first. In place of an index
 * entry for each, `packed_value` has one row for each name and value in a write, with the list of its instances. `variable_slot` holds the
 * numbers 0 to 7, to unpack a row by a join.
 */
import { INDEXED_CHARACTERS } from './long-values.ts';
import { HAS_VARIABLE_PACKS } from './meta.ts';
import { change, type Sql, type Statement } from './statements.ts';

/** Most variables of a pack. The table has three columns for each. */
export const PACK_SIZE_MAX = 8;
export const SLOTS: readonly number[] = Array.from({ length: PACK_SIZE_MAX }, (_, slot) => slot);

function ofSlot(column: string): string {
  return `CASE s.slot ${SLOTS.map((slot) => `WHEN ${slot} THEN p.${column}${slot}`).join(' ')} END`;
}

/** The packed variables with the columns of the table `variable`. They are ordered by their keys if they are by `pack` and `slot`. */
export const PACKED_VARIABLES = `(SELECT p.key AS pack, s.slot, p.written, p.key + s.slot AS key, p.instance, p.instance AS scope,
  ${ofSlot('name')} AS name, ${ofSlot('value')} AS value, NULL AS plain, ${ofSlot('digest')} AS digest, NULL AS long_value, NULL AS former
  FROM variable_pack p CROSS JOIN variable_slot s WHERE s.slot < p.size)`;

/** The same with the column `checksum`, for a database that has it. */
export const CHECKED_PACKED_VARIABLES = PACKED_VARIABLES.replace('SELECT', `SELECT ${ofSlot('checksum')} AS checksum,`);

/** The rows `w` of `packed_value`, once for each of their instances, whose key is `m.value`. */
export const PACKED_VALUES = 'packed_value w CROSS JOIN json_each(w.instances) m';

/** What `packed_value` has of the variable `v`. Objects and lists are not searched by an index, so only their names count. */
export const INDEXED_START = `CASE WHEN v.digest IS NULL THEN substr(v.value, 1, ${INDEXED_CHARACTERS}) ELSE '' END`;

/** Whether a database can have packs. `marks`: the names in its table `meta`, which tell its schema upgrades. */
export function hasPacks(dialect: { readonly packsVariables: boolean }, marks: Pick<ReadonlySet<string>, 'has'>): boolean {
  return dialect.packsVariables && marks.has(HAS_VARIABLE_PACKS);
}

/** Deletes the packs of some instances, and takes these from the lists of their values. `instances`: a SELECT of their keys. */
export function deletePacks({ text, parameters }: Sql): readonly Statement[] {
  const leaving = `WITH leaving (key) AS MATERIALIZED (${text})`;
  // Without the casts, SQLite uses only a part of the key, and reads the lists of all writes.
  const isTouched = `(name, start, written) IN (SELECT CAST(v.name AS TEXT), CAST(${INDEXED_START} AS TEXT), v.written
    FROM ${PACKED_VARIABLES} v WHERE v.instance IN leaving)`;
  const staying = 'FROM json_each(instances) m WHERE m.value NOT IN leaving';
  return [
    `DELETE FROM packed_value WHERE ${isTouched} AND NOT EXISTS (SELECT 1 ${staying})`,
    `UPDATE packed_value SET instances = (SELECT json_group_array(m.value) ${staying}) WHERE ${isTouched}`,
    'DELETE FROM variable_pack WHERE instance IN leaving',
  ].map((statement) => change(`${leaving} ${statement}`, parameters));
}
