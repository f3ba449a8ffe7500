/** The public API of @millrace/outbox. */
export { asQueryable, type Database } from './libraries.ts';
export { type Outbox, type OutboxInstance, type OutboxJobOptions, type OutboxMessage, type OutboxOptions, outbox } from './outbox.ts';
export { type Relay, type RelayOptions, relayOutbox } from './relay.ts';
export { outboxSchema, type Queryable, type TableOptions } from './table.ts';
