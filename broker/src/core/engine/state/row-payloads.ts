/** Where rows keep the values of users, which may refer to objects of the codec. */
import type { Value } from '../../protocol/value-types.ts';
import type { TableName } from './tables.ts';

/** JSON, or an encoded record with JSON in it. */
export type Payload = string | Uint8Array;

interface WithVariables {
  readonly variables: string;
}

const ofValue = ({ value }: { readonly value: WithVariables }): Payload => value.variables;

/** Tables that only carry a copy of a row to another partition need no entry, because that row has one. */
export const ROW_PAYLOADS: { readonly [T in TableName]?: (row: never) => Payload } = {
  variables: ({ value }: { readonly value: string }) => value,
  'loop-outputs': ({ output }: { readonly output: string }) => output,
  'event-triggers': ({ variables }: WithVariables) => variables,
  'journal-entries': ({ value }: { readonly value: Value<'JOURNAL_ENTRY'> }) => value.value,
  'user-tasks': ({ value, draft }: { readonly value: WithVariables; readonly draft?: WithVariables }) => (draft ?? value).variables,
  'held-commands': ({ value }: { readonly value: Value<'HELD_COMMAND'> }) =>
    value.commandValue.length > 0 ? value.commandValue : value.variables,
  'batch-operations': ({ value }: { readonly value: Value<'BATCH_OPERATION'> }) => value.plan,
  schedules: ({ value }: { readonly value: Value<'SCHEDULE'> }) => value.settings.variables,
  messages: ofValue,
  'message-subscriptions': ofValue,
  'process-message-subscriptions': ofValue,
  'message-deliveries': ofValue,
  'signal-deliveries': ofValue,
  'fleet-deliveries': ofValue,
  'compensation-subscriptions': ofValue,
};
