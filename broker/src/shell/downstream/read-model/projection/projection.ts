/** The shape of a projection: how the events of a value type change the tables. */
import type { RecordOf } from '../../../../core/protocol/record.ts';
import type { Intent, ValueTypeName } from '../../../../core/protocol/value-types.ts';
import type { Tables } from './tables.ts';

/** Changes the tables as one event says. It must keep neither the record nor its value: the next event overwrites them. */
export type Project<T extends ValueTypeName> = (tables: Tables, record: RecordOf<T>) => void;

/** The events of a value type that the read model uses. It does not decode the others. */
export type Projection<T extends ValueTypeName> = { readonly [I in Intent<T>]?: Project<T> };
