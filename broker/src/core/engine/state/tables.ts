/** The list of all tables of a partition's state. */

/**
 * Number of each table in the store on disk. A number is fixed for ever: never change one, and
 * never give the number of a table that is gone to another. The names are for people only. A new
 * table takes the next number after the highest.
 */
export const TABLES = {
  'element-instances': 1,
  'taken-flows': 2,
  variables: 3,
  jobs: 4,
  incidents: 5,
  'event-triggers': 6,
  processes: 7,
  'process-versions': 8,
  timers: 9,
  counters: 10,
  'banned-instances': 11,
  creations: 12,
  'create-requests': 13,
  configuration: 14,
  messages: 20,
  'message-subscriptions': 21,
  'process-message-subscriptions': 22,
  'message-start-subscriptions': 23,
  'message-start-locks': 24,
  'signal-subscriptions': 25,
  'conditional-subscriptions': 26,
  'signal-deliveries': 27,
  'handled-requests': 28,
  'message-deliveries': 29,
  'compensation-subscriptions': 30,
  'loop-outputs': 31,
  'settled-subscriptions': 32,
  'open-subscriptions': 33,
  forms: 40,
  decisions: 41,
  'decision-requirements': 42,
  'user-tasks': 43,
  'form-versions': 44,
  resources: 45,
  'resource-versions': 46,
  distributions: 50,
  'sent-distributions': 51,
  'received-distributions': 52,
  requests: 53,
  'partition-additions': 54,
  'batch-operations': 55,
  'batch-items': 56,
  routing: 57,
  'message-transfers': 58,
  'taken-messages': 59,
  'start-lock-releases': 60,
  'acknowledged-requests': 70,
  'called-instances': 71,
} as const;

export type TableName = keyof typeof TABLES;
