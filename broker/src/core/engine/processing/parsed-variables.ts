/**
 * A cache of variable values that were parsed for FEEL expressions. A parsed value takes several times the memory of its JSON text, and
 * most are read in one engine step only. So a value stays cached with its row only once a second step reads it.
 */
import { fromVariable } from '../../feel/json.ts';
import type { FeelValue } from '../../feel/value.ts';
import type { VariableRow } from '../state/variables.ts';

/** Shorter JSON texts are not cached: parsing them again costs less than a WeakMap entry costs the garbage collector. UTF-16 units. */
const KEPT_LENGTH_MIN = 128;

/** An undefined value means that one step has read the row so far. */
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
