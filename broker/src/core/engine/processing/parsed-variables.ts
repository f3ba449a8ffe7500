/**
 * The values of variables for expressions. A parsed value takes several times the memory of its text, and most are read in one
 * step only. So it stays with its row only from the second step that reads it.
 */
import { fromVariable } from '../../feel/json.ts';
import type { FeelValue } from '../../feel/value.ts';
import type { VariableRow } from '../state/variables.ts';

/** To read a shorter JSON text again costs less than an entry of a weak map costs the garbage collector. UTF-16 units. */
const KEPT_LENGTH_MIN = 128;

/** Undefined: one step has read the row. */
const kept = new WeakMap<VariableRow, FeelValue | undefined>();
let last: { readonly step: object; readonly values: Map<VariableRow, FeelValue> } | undefined;

/** Within one step, a long value is always the same object, whatever this replica has read before. `step`: its command. */
export function parsedValueOf(row: VariableRow, step: object): FeelValue {
  if (row.value.length < KEPT_LENGTH_MIN) return fromVariable(row.value);
  if (last?.step !== step) last = { step, values: new Map() };
  let value = last.values.get(row) ?? kept.get(row);
  if (value === undefined) {
    value = fromVariable(row.value);
    last.values.set(row, value);
    kept.set(row, kept.has(row) ? value : undefined);
  }
  return value;
}
