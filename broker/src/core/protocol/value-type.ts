/**
 * Declares a value type: one kind of log record, such as JOB, with its number, its intents (such as COMPLETE and COMPLETED) and its fields.
 * The TypeScript types, the binary codec, the JSON form and the table in the docs all derive from the declaration.
 */
import { type Field, type FieldsValue, type ShapeValues, shape } from './field.ts';

/**
 * The feature level (the cluster's version of the stored formats, see `levels.ts`) from which a value type, and each of its intents, may be
 * written. Both default to 0.
 */
export interface ValueTypeLevels {
  readonly level?: number | undefined;
  readonly intentLevels?: Readonly<Record<string, number | undefined>> | undefined;
}

/** A declared value type. */
export interface ValueType<I extends Readonly<Record<string, number>>, V> extends ValueTypeLevels {
  /** Number in the log; Zeebe's numbers where Zeebe has the type. */
  readonly number: number;
  readonly intents: I;
  /**
   * Which partition issues the header key of these records: their own, or the deployment partition.
   */
  readonly keyOwner: 'local' | 'deployment';
  readonly codec: Field<V> & ShapeValues<V>;
}

/** Declares a value type from its number, intents and fields. */
export function valueType<const I extends Record<string, number>, const F extends Record<string, Field<unknown>>>(declaration: {
  number: number;
  intents: I;
  fields: F;
  keyOwner?: 'local' | 'deployment';
  level?: number;
  intentLevels?: { readonly [N in keyof NoInfer<I>]?: number };
}): ValueType<I, FieldsValue<F>> {
  return {
    number: declaration.number,
    intents: declaration.intents,
    keyOwner: declaration.keyOwner ?? 'local',
    level: declaration.level,
    intentLevels: declaration.intentLevels,
    codec: shape(declaration.fields),
  };
}
