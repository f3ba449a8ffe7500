/**
 * Describes the state of a partition as events, for exporters that begin with a snapshot: everything that exists is reported as if it had
 * just been created. Rows that are paged out, that is, only in the store on disk, have functions of their own.
 */

import { messageOfReservation } from '../../protocol/legacy-reservations.ts';
import { FIRST_LEVEL } from '../../protocol/levels.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import { type Intent, type Value, type ValueTypeName, valueTypes } from '../../protocol/value-types.ts';
import { completeRow } from '../upgrade/stored-rows.ts';
import type { BatchOperations } from './batch-operations.ts';
import type { ElementInstanceRow } from './element-instances.ts';
import type { PageRow } from './instance-pages.ts';
import { isDelayed, type JobRow, type UserTaskRow } from './jobs.ts';
import type { EntryRow } from './journals.ts';
import { expandRow } from './plain-runs.ts';
import type { ReservationRow } from './run-ids.ts';
import type { State } from './state.ts';
import type { SuspensionRow } from './suspensions.ts';
import type { TableRow } from './table.ts';
import { elementRowOf, userTaskRowOf } from './table-rows.ts';
import { TABLES, type TableName } from './tables.ts';
import { type VariableRow, variableRowOf } from './variables.ts';

type Records = Iterable<AnyRecord>;

/** The position and the time stamp of all records that describe one state. Milliseconds since 1970. */
export interface Moment {
  readonly position: number;
  readonly timestampMs: number;
}

/** Turns rows of one kind into events. `R` is the row, `T` the value type. */
type RowsToEvents = <T extends ValueTypeName, R extends object>(
  rows: Iterable<readonly [number, R]>,
  valueType: T,
  intent: Intent<T> | ((row: R) => Intent<T>),
  valueOf: (row: R, key: number) => Value<T>,
) => Records;

function eventsAt({ position, timestampMs }: Moment): RowsToEvents {
  return (rows, valueType, intent, valueOf) =>
    events([...rows], (row, key) => ({
      position,
      timestampMs,
      key,
      valueType,
      intent: typeof intent === 'function' ? intent(row) : intent,
      value: valueOf(row, key),
    }));
}

/**
 * Returns events that describe everything that is deployed.
 *
 * This call and {@link instanceRecords} copy references to all rows, which takes about 50 ns a row. The
 * events can then be taken one by one while the state changes.
 */
export function definitionRecords(state: State, moment: Moment): Records {
  const toEvents = eventsAt(moment);
  // A history that begins with a snapshot has to learn the level, too.
  const { level, configuration } = state.partition;
  return chain([
    toEvents(level > FIRST_LEVEL ? [[-1, configuration]] : [], 'PARTITION', 'CONFIGURED', () => configuration),
    toEvents(state.definitions.table.entries(), 'PROCESS', (row) => (row.state === 'DELETING' ? 'DELETING' : 'CREATED'), valueOfRow),
    toEvents(state.decisions.requirements.entries(), 'DECISION_REQUIREMENTS', 'CREATED', valueOfRow),
    toEvents(state.decisions.table.entries(), 'DECISION', 'CREATED', valueOfRow),
    toEvents(state.forms.table.entries(), 'FORM', 'CREATED', valueOfRow),
    toEvents(suspensionsOf(state, false), 'SUSPENSION', 'SUSPENDED', valueOfRow),
    toEvents(state.resources.table.entries(), 'RESOURCE', 'CREATED', valueOfRow),
  ]);
}

/** Returns events that describe one process instance that is paged out. */
export function pageRecords(rows: readonly PageRow[], moment: Moment): Records {
  const of = <R>(table: TableName): (readonly [number, R])[] =>
    rows.flatMap(({ table: id, key, row }) => (id === TABLES[table] ? [[key, completeRow(table, row) as R] as const] : []));
  return runningRecords(
    {
      elements: of<ElementInstanceRow>('element-instances'),
      variables: of<VariableRow>('variables'),
      jobs: of<JobRow>('jobs'),
      entries: of<EntryRow>('journal-entries'),
      userTasks: of<UserTaskRow>('user-tasks'),
    },
    moment,
  );
}

/** The events of rows that are paged out one by one. The other tables have none. */
const ROW_EVENTS = new Map<number, readonly [ValueTypeName, string]>([
  [TABLES.creations, ['PROCESS_INSTANCE_CREATION', 'CREATED']],
  [TABLES.incidents, ['INCIDENT', 'CREATED']],
  [TABLES['journal-entries'], ['JOURNAL_ENTRY', 'SETTLED']],
  [TABLES.timers, ['TIMER', 'CREATED']],
  [TABLES.messages, ['MESSAGE', 'PUBLISHED']],
  [TABLES['message-subscriptions'], ['MESSAGE_SUBSCRIPTION', 'CREATED']],
  [TABLES['process-message-subscriptions'], ['PROCESS_MESSAGE_SUBSCRIPTION', 'CREATED']],
]);

/** Returns the event of a row that is paged out, if it has one. It belongs behind {@link instanceRecords}. */
export function rowRecords({ table, key, row }: TableRow, moment: Moment): Records {
  if (table === TABLES['run-ids']) return reservationRecords([[Number(key), row as ReservationRow]], moment);
  const [valueType, intent = ''] = ROW_EVENTS.get(table) ?? [];
  if (valueType === undefined) return [];
  return events([[Number(key), row as Pick<EventFields, 'value'>]], ({ value }, own) => ({
    ...moment,
    key: own,
    valueType,
    intent,
    value,
  }));
}

/**
 * Returns events that describe everything in memory that runs or waits: first instances, then what belongs to them. `pagedItems` must
 * have the paged-out rows of batch operations before the events are taken.
 */
export function instanceRecords(state: State, moment: Moment, pagedItems: ReadonlyMap<TableRow['key'], object> = new Map()): Records {
  const toEvents = eventsAt(moment);
  const { elements, variables, jobs, userTasks } = state;
  return chain([
    runningRecords(
      {
        elements: elements.table.entries(),
        variables: variables.table.entries(),
        jobs: jobs.table.entries(),
        entries: state.journals.entries.entries(),
        userTasks: userTasks.table.entries(),
      },
      moment,
    ),
    toEvents(state.creations.table.entries(), 'PROCESS_INSTANCE_CREATION', 'CREATED', valueOfRow),
    toEvents(suspensionsOf(state, true), 'INSTANCE_SUSPENSION', 'SUSPENDED', valueOfRow),
    toEvents(state.incidents.table.entries(), 'INCIDENT', 'CREATED', valueOfRow),
    toEvents(state.timers.table.entries(), 'TIMER', 'CREATED', valueOfRow),
    toEvents(state.messages.table.entries(), 'MESSAGE', 'PUBLISHED', valueOfRow),
    reservationRecords(state.runIds.table.entries(), moment),
    toEvents(state.messageSubscriptions.table.entries(), 'MESSAGE_SUBSCRIPTION', 'CREATED', valueOfRow),
    toEvents(state.processMessageSubscriptions.table.entries(), 'PROCESS_MESSAGE_SUBSCRIPTION', 'CREATED', valueOfRow),
    toEvents(state.messageStarts.table.entries(), 'MESSAGE_START_EVENT_SUBSCRIPTION', 'CREATED', valueOfRow),
    toEvents(state.signalSubscriptions.table.entries(), 'SIGNAL_SUBSCRIPTION', 'CREATED', valueOfRow),
    toEvents(state.conditionalSubscriptions.table.entries(), 'CONDITIONAL_SUBSCRIPTION', 'CREATED', valueOfRow),
    toEvents(withItems(state.batchOperations), 'BATCH_OPERATION', 'CREATED', ({ value, items }) => ({
      ...value,
      items: items(pagedItems),
    })),
  ]);
}

/** Returns events that describe the instances of an INSTANCE_MOVE ARRIVED, in the order of {@link instanceRecords}. */
export function arrivedRecords(arrived: Moment & { readonly value: Value<'INSTANCE_MOVE'> }): Records {
  const toEvents = eventsAt(arrived);
  const { rows } = arrived.value;
  const keyed = <R extends { readonly key: number }>(list: readonly R[]): (readonly [number, R])[] => list.map((row) => [row.key, row]);
  const running: RunningRows = {
    elements: keyed(rows.elements.map(elementRowOf)),
    variables: keyed(rows.variables.map((row) => variableRowOf(row.key, row))),
    jobs: keyed(rows.jobs),
    entries: keyed(rows.journalEntries),
    userTasks: rows.userTasks.map((entry) => [entry.key, userTaskRowOf(entry)]),
  };
  return chain([
    runningRecords(running, arrived),
    toEvents(keyed(rows.creations), 'PROCESS_INSTANCE_CREATION', 'CREATED', valueOfRow),
    toEvents(keyed(rows.suspensions), 'INSTANCE_SUSPENSION', 'SUSPENDED', valueOfRow),
    toEvents(keyed(rows.incidents), 'INCIDENT', 'CREATED', valueOfRow),
    toEvents(keyed(rows.timers), 'TIMER', 'CREATED', valueOfRow),
    toEvents(keyed(rows.subscriptions), 'PROCESS_MESSAGE_SUBSCRIPTION', 'CREATED', valueOfRow),
    toEvents(keyed(rows.signals), 'SIGNAL_SUBSCRIPTION', 'CREATED', valueOfRow),
    toEvents(keyed(rows.conditions), 'CONDITIONAL_SUBSCRIPTION', 'CREATED', valueOfRow),
  ]);
}

function reservationRecords(rows: Iterable<readonly [number, ReservationRow]>, moment: Moment): Records {
  return eventsAt(moment)(rows, 'MESSAGE', 'PUBLISHED', ({ value }) => messageOfReservation(value));
}

function suspensionsOf({ suspensions }: State, ofInstances: boolean): readonly (readonly [number, SuspensionRow])[] {
  return [...suspensions.table.entries()].flatMap(([, row]) =>
    (row.value.kind === 'PROCESS_INSTANCE') === ofInstances ? [[row.key, row] as const] : [],
  );
}

/** Each event of a snapshot has a key of its own. So one event has an operation and all items that are left. */
function withItems(
  operations: BatchOperations,
): readonly (readonly [number, { readonly value: Value<'BATCH_OPERATION'>; readonly items: ReturnType<BatchOperations['itemsNow']> }])[] {
  return Array.from(operations.table.entries(), ([key, { value }]) => [key, { value, items: operations.itemsNow(key) }]);
}

interface RunningRows {
  readonly elements: Iterable<readonly [number, ElementInstanceRow]>;
  readonly variables: Iterable<readonly [number, VariableRow]>;
  readonly jobs: Iterable<readonly [number, JobRow]>;
  readonly entries: Iterable<readonly [number, EntryRow]>;
  readonly userTasks: Iterable<readonly [number, UserTaskRow]>;
}

function runningRecords({ elements, variables, jobs, entries, userTasks }: RunningRows, moment: Moment): Records {
  const toEvents = eventsAt(moment);
  const scopes = new Map(elements);
  const allJobs = [...jobs];
  return chain([
    plainRunRecords(allJobs, moment),
    toEvents(scopes, 'PROCESS_INSTANCE', 'ELEMENT_ACTIVATED', elementValue),
    toEvents(variables, 'VARIABLE', 'CREATED', (row) => {
      const scope = scopes.get(row.scopeKey);
      return valueTypes.VARIABLE.codec.complete({ ...row, ...(scope && ownerOf(scope)) });
    }),
    toEvents(
      allJobs.filter(([, { input }]) => input === undefined),
      'JOB',
      jobIntent,
      (row) => jobValue(row, moment),
    ),
    toEvents(entries, 'JOURNAL_ENTRY', ({ value }) => (value.order === 0 ? 'OPENED' : 'SETTLED'), valueOfRow),
    toEvents(userTasks, 'USER_TASK', 'CREATED', valueOfRow),
  ]);
}

function* plainRunRecords(jobs: RunningRows['jobs'], moment: Moment): Records {
  for (const [key, row] of jobs) if (row.input !== undefined) yield* pageRecords(expandRow({ table: TABLES.jobs, key, row }), moment);
}

function jobIntent(row: JobRow): 'CREATED' | 'DELAYED' | 'FAILED' | 'ERROR_THROWN' | 'PARKED' {
  if (isDelayed(row)) return 'DELAYED';
  return row.state === 'FAILED' || row.state === 'ERROR_THROWN' || row.state === 'PARKED' ? row.state : 'CREATED';
}

/** Readers take a deadline in the future for a lease. So it is cleared in a job that still has one but is no longer with a worker. */
function jobValue({ state, value }: JobRow, { timestampMs }: Moment): Value<'JOB'> {
  return state === 'REPORTED' || (state !== 'ACTIVATED' && value.deadline >= timestampMs) ? { ...value, deadline: -1 } : value;
}

function valueOfRow<V>({ value }: { readonly value: V }): V {
  return value;
}

/** The members of a record that differ from one event to the next. */
interface EventFields {
  readonly position: number;
  readonly timestampMs: number;
  readonly key: number;
  readonly valueType: ValueTypeName;
  readonly intent: string;
  readonly value: object;
}

function* events<R>(rows: readonly (readonly [number, R])[], fieldsOf: (row: R, key: number) => EventFields): Records {
  for (const [rowKey, row] of rows) {
    const { position, timestampMs, key, valueType, intent, value } = fieldsOf(row, rowKey);
    yield {
      position,
      sourcePosition: -1,
      key,
      timestampMs,
      recordType: 'EVENT',
      valueType,
      intent,
      rejectionType: 'NULL_VAL',
      rejectionReason: '',
      operationReference: -1,
      requestId: 0,
      value,
    } as unknown as AnyRecord;
  }
}

function* chain(parts: readonly Records[]): Records {
  for (const part of parts) yield* part;
}

function elementValue(row: ElementInstanceRow): Value<'PROCESS_INSTANCE'> {
  return valueTypes.PROCESS_INSTANCE.codec.complete({
    ...ownerOf(row),
    bpmnElementType: row.elementType,
    bpmnEventType: row.eventType,
    elementId: row.elementId,
    version: row.version,
    flowScopeKey: row.flowScopeKey,
    parentProcessInstanceKey: row.parentProcessInstanceKey,
    parentElementInstanceKey: row.parentElementInstanceKey,
  });
}

function ownerOf({ processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId }: ElementInstanceRow) {
  return { processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId };
}
