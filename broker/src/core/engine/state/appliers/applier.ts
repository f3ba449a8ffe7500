/** The types of appliers. An applier is the function that changes the state for one kind of event, on the leader and in every replay. */
import type { EventIntent } from '../../../protocol/command-intents.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { ValueTypeName } from '../../../protocol/value-types.ts';
import type { State } from '../state.ts';

/** Changes the state as one event says. Cannot refuse, decide, or fail. */
export type Applier<T extends ValueTypeName> = (state: State, record: RecordOf<T>) => void;

/** The appliers of one value type. */
export type Appliers<T extends ValueTypeName> = { readonly [I in EventIntent<T>]: Applier<T> };

/** The applier of events that only inform readers of the log, and leave the state as it is. */
export function noStateChange(): void {}
