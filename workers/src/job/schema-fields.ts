/** Which variables a schema names, so that only those are fetched. */
import type { Schema } from '@millrace/client';

/**
 * Names of the schema's fields, as far as its library shows them as `shape` or `entries`; empty
 * (all variables) otherwise.
 */
export function fieldsOf(schema: Schema | undefined): readonly string[] {
  for (const name of ['shape', 'entries'] as const) {
    const fields: unknown = schema && name in schema ? Reflect.get(schema, name) : undefined;
    if (typeof fields === 'object' && fields !== null) return Object.keys(fields);
  }
  return [];
}

/** What Zod 4 and Zod 3 say about a schema. */
interface ZodSchema {
  readonly _zod?: { readonly def?: { readonly type?: string; readonly catchall?: unknown } };
  readonly _def?: { readonly typeName?: string; readonly unknownKeys?: string; readonly catchall?: ZodSchema };
}

/**
 * Whether a schema is known to drop all variables but its fields, as `z.object` does. One that keeps or refuses other
 * variables would give another result without them.
 */
export function dropsOtherVariables(schema: Schema | undefined): boolean {
  if (schema?.['~standard'].vendor !== 'zod') return false;
  const { _zod: current, _def: older } = schema as ZodSchema;
  if (current !== undefined) return current.def?.type === 'object' && current.def.catchall === undefined;
  return older?.typeName === 'ZodObject' && older.unknownKeys === 'strip' && older.catchall?.['_def']?.typeName === 'ZodNever';
}
