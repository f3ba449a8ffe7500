/**
 * The tables for the triggers of BPMN events other than messages: timers, signal, condition and compensation subscriptions, and the
 * triggers that have occurred and are not handled yet.
 */

import type { Value } from '../../protocol/value-types.ts';
import { groupName, indexBy, OrderedGroups } from './group-index.ts';
import { DueIndex } from './heap.ts';
import { PagedIndex, PagedRows } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** One trigger, kept from PROCESS_EVENT TRIGGERING to TRIGGERED. */
export interface EventTriggerRow {
  readonly key: number;
  /**
   * The element instance it belongs to: the waiting event or activity, or the scope of an event
   * sub-process.
   */
  readonly scopeKey: number;
  readonly targetElementId: string;
  /** JSON object text. */
  readonly variables: string;
  /** The event sub-process it starts; empty for none. */
  readonly startsElementId: string;
}

/**
 * Triggers on their way: an event has happened for a scope, and the element it starts or continues
 * has not taken it yet.
 */
export class EventTriggers {
  readonly table: Table<number, EventTriggerRow>;
  readonly #ofScope;

  constructor(undoLog: UndoLog) {
    this.table = new Table('event-triggers', undoLog);
    this.#ofScope = indexBy(this.table, (row) => row.scopeKey);
  }

  /** Keys of the pending triggers of an element instance. */
  ofScope(scopeKey: number): readonly number[] {
    return this.#ofScope.keys(scopeKey);
  }

  /** The oldest pending trigger of an element instance. */
  first(scopeKey: number): EventTriggerRow | undefined {
    const key = this.#ofScope.first(scopeKey);
    return key === undefined ? undefined : this.table.get(key);
  }

  /** The oldest pending trigger of an element instance for one event. */
  firstFor(scopeKey: number, targetElementId: string): EventTriggerRow | undefined {
    return this.#find(scopeKey, (row) => row.targetElementId === targetElementId);
  }

  /** The oldest pending trigger of a scope that starts this event sub-process. */
  firstStarting(scopeKey: number, eventSubProcessId: string): EventTriggerRow | undefined {
    return this.#find(scopeKey, (row) => row.startsElementId === eventSubProcessId);
  }

  /**
   * Whether a pending trigger decides how the element instance goes on: any but those of event
   * sub-processes, which run beside it.
   */
  isDecided(scopeKey: number): boolean {
    return this.#ofScope.has(scopeKey) && this.#find(scopeKey, (row) => row.startsElementId === '') !== undefined;
  }

  /**
   * Whether an event sub-process is about to begin in a scope. After an interruption that is only the one that
   * interrupts it.
   */
  isAnyStarting(scopeKey: number, interruptedBy: string): boolean {
    for (const key of this.#ofScope.keys(scopeKey)) {
      const row = this.table.known(key);
      if (row.startsElementId !== '' && (interruptedBy === '' || interruptedBy === row.targetElementId)) return true;
    }
    return false;
  }

  #find(scopeKey: number, fits: (row: EventTriggerRow) => boolean): EventTriggerRow | undefined {
    for (const key of this.#ofScope.keys(scopeKey)) {
      const row = this.table.get(key);
      if (row !== undefined && fits(row)) return row;
    }
    return undefined;
  }

  /** The element instance has ended: what was on its way is void. */
  removeScope(scopeKey: number): void {
    for (const key of this.#ofScope.keys(scopeKey)) this.table.delete(key);
  }
}

/** One open timer. */
export interface TimerRow {
  readonly value: Value<'TIMER'>;
  /** It came due while its instance was suspended, and waits in the queue of the instance. */
  readonly isHeld?: true;
}

/** Timers: by due date, by element instance and by process definition. */
export class Timers {
  readonly table: Table<number, TimerRow>;
  readonly paged: PagedRows<number, TimerRow>;
  /** Timers of element instances. */
  readonly due: DueIndex<TimerRow>;
  /** Timers of start events. They stay in memory. */
  readonly starts: DueIndex<TimerRow>;
  readonly byElement: PagedIndex<number, TimerRow>;
  readonly #ofProcess;

  /**
   * `isBanned` tells of a process instance that takes no more commands: its timers never come due.
   */
  constructor(undoLog: UndoLog, residency: Residency, isBanned: (processInstanceKey: number) => boolean) {
    this.table = new Table('timers', undoLog);
    const dateOf = ({ value, isHeld }: TimerRow): number | undefined => (isHeld ? undefined : value.dueDate);
    const stays = ({ value }: TimerRow): boolean => value.elementInstanceKey < 0 || isBanned(value.processInstanceKey);
    this.paged = new PagedRows(this.table, residency, { dateOf, stays });
    this.due = new DueIndex(this.table, (row) => (stays(row) ? undefined : dateOf(row)), this.paged.dates);
    this.starts = new DueIndex(this.table, (row) => (row.value.elementInstanceKey < 0 ? dateOf(row) : undefined));
    this.byElement = new PagedIndex(this.paged, ({ value }) => (value.elementInstanceKey < 0 ? [] : [value.elementInstanceKey]));
    this.#ofProcess = indexBy(this.table, (row) => (row.value.elementInstanceKey < 0 ? row.value.processDefinitionKey : undefined));
  }

  get(key: number): TimerRow | undefined {
    return this.table.get(key);
  }

  /** Open timers of an element instance. */
  ofElement(elementInstanceKey: number): readonly number[] {
    return this.byElement.keys(elementInstanceKey);
  }

  /** Start timers of a process definition. */
  ofProcess(processDefinitionKey: number): readonly number[] {
    return this.#ofProcess.keys(processDefinitionKey);
  }
}

export interface SignalSubscriptionRow {
  readonly value: Value<'SIGNAL_SUBSCRIPTION'>;
}

/** Who waits for a signal: element instances and process definitions, by signal name. */
export class SignalSubscriptions {
  readonly table: Table<number, SignalSubscriptionRow>;
  readonly #byName = new OrderedGroups<number>((a, b) => a - b);
  readonly #ofElement;
  readonly #ofProcess;

  constructor(undoLog: UndoLog) {
    this.table = new Table('signal-subscriptions', undoLog);
    this.#ofElement = indexBy(this.table, (row) => (row.value.catchEventInstanceKey < 0 ? undefined : row.value.catchEventInstanceKey));
    this.#ofProcess = indexBy(this.table, (row) => (row.value.catchEventInstanceKey < 0 ? row.value.processDefinitionKey : undefined));
    this.table.watch((key, before, after) => {
      if (before !== undefined) this.#byName.remove(groupName(before.value.tenantId, before.value.signalName), key);
      if (after !== undefined) this.#byName.add(groupName(after.value.tenantId, after.value.signalName), key);
    });
  }

  get(key: number): SignalSubscriptionRow | undefined {
    return this.table.get(key);
  }

  /** Whether an element instance waits for a signal. */
  isAwaited({ tenantId, signalName }: Value<'SIGNAL'>): boolean {
    return this.#byName.of(groupName(tenantId, signalName)).some((key) => this.table.known(key).value.catchEventInstanceKey >= 0);
  }

  /**
   * At most `max` keys of the subscriptions to a signal that are above `after` and not above
   * `until`, oldest first.
   */
  ofName(tenantId: string, signalName: string, after: number, until: number, max: number): readonly number[] {
    const keys: number[] = [];
    for (const key of this.#byName.of(groupName(tenantId, signalName))) {
      if (key > until || keys.length === max) break;
      if (key > after) keys.push(key);
    }
    return keys;
  }

  /** Keys of the subscriptions of an element instance. */
  ofElement(elementInstanceKey: number): readonly number[] {
    return this.#ofElement.keys(elementInstanceKey);
  }

  /** Keys of the subscriptions of a process definition. */
  ofProcess(processDefinitionKey: number): readonly number[] {
    return this.#ofProcess.keys(processDefinitionKey);
  }
}

export interface ConditionalSubscriptionRow {
  readonly value: Value<'CONDITIONAL_SUBSCRIPTION'>;
}

/**
 * Who waits for a condition on variables: element instances by their process instance, and process
 * definitions.
 */
export class ConditionalSubscriptions {
  readonly table: Table<number, ConditionalSubscriptionRow>;
  readonly #ofElement;
  readonly #ofInstance;
  readonly #ofProcess;
  readonly #startsOfTenant;

  constructor(undoLog: UndoLog) {
    this.table = new Table('conditional-subscriptions', undoLog);
    this.#ofElement = indexBy(this.table, (row) => (row.value.elementInstanceKey < 0 ? undefined : row.value.elementInstanceKey));
    this.#ofInstance = indexBy(this.table, (row) => (row.value.elementInstanceKey < 0 ? undefined : row.value.processInstanceKey));
    this.#startsOfTenant = indexBy(this.table, (row) => (row.value.elementInstanceKey < 0 ? row.value.tenantId : undefined));
    this.#ofProcess = indexBy(this.table, (row) => (row.value.elementInstanceKey < 0 ? row.value.processDefinitionKey : undefined));
  }

  get(key: number): ConditionalSubscriptionRow | undefined {
    return this.table.get(key);
  }

  /** Keys of the subscriptions of an element instance. */
  ofElement(elementInstanceKey: number): readonly number[] {
    return this.#ofElement.keys(elementInstanceKey);
  }

  /** How many element instances of a process instance wait for conditions. */
  countOfInstance(processInstanceKey: number): number {
    return this.#ofInstance.count(processInstanceKey);
  }

  /** Keys of the subscriptions of all element instances of a process instance. */
  ofInstance(processInstanceKey: number): Iterable<number> {
    return this.#ofInstance.each(processInstanceKey);
  }

  /** Keys of the start events of a process definition. */
  ofProcess(processDefinitionKey: number): readonly number[] {
    return this.#ofProcess.keys(processDefinitionKey);
  }

  /** Keys of the start events of all process definitions of a tenant, oldest first. */
  startsOf(tenantId: string): readonly number[] {
    return [...this.#startsOfTenant.keys(tenantId)].sort((a, b) => a - b);
  }
}

/** One completed activity that can be, or is being, undone. */
export interface CompensationRow {
  readonly key: number;
  /** OPEN: nobody asked yet. TRIGGERED: asked for. HANDLING: its handler is active. */
  readonly state: 'OPEN' | 'TRIGGERED' | 'HANDLING';
  readonly value: Value<'COMPENSATION_SUBSCRIPTION'>;
}

/** The completed activities that can be compensated: by their scope, by the handler that compensates them, and by the event that asked. */
export class CompensationSubscriptions {
  readonly table: Table<number, CompensationRow>;
  readonly #ofScope;
  readonly #ofActivity;
  readonly #ofHandler;
  readonly #ofThrower;
  readonly #ofInstance;

  constructor(undoLog: UndoLog) {
    this.table = new Table('compensation-subscriptions', undoLog);
    this.#ofScope = indexBy(this.table, (row) => row.value.compensableActivityScopeKey);
    this.#ofActivity = indexBy(this.table, (row) => row.value.compensableActivityInstanceKey);
    this.#ofHandler = indexBy(this.table, (row) => keyOrNone(row.value.compensationHandlerInstanceKey));
    this.#ofThrower = indexBy(this.table, (row) => keyOrNone(row.value.throwEventInstanceKey));
    this.#ofInstance = indexBy(this.table, (row) => row.value.processInstanceKey);
  }

  /** Keys of the compensable activities of a scope, in the order of completion. */
  ofScope(scopeKey: number): readonly number[] {
    return this.#ofScope.keys(scopeKey);
  }

  /** Whether a scope has any compensable activity. */
  hasAnyIn(scopeKey: number): boolean {
    return this.#ofScope.has(scopeKey);
  }

  /** Whether a scope has a compensable activity that no throw event has asked for. */
  hasOpenIn(scopeKey: number): boolean {
    return this.hasAnyIn(scopeKey) && this.#hasIn(scopeKey, (row) => row.state === 'OPEN');
  }

  /** Whether a throw event waits for anything in a scope. */
  isAwaitedIn(scopeKey: number, throwEventInstanceKey: number): boolean {
    return this.#hasIn(scopeKey, (row) => row.value.throwEventInstanceKey === throwEventInstanceKey);
  }

  #hasIn(scopeKey: number, fits: (row: CompensationRow) => boolean): boolean {
    for (const key of this.#ofScope.each(scopeKey)) if (fits(this.table.known(key))) return true;
    return false;
  }

  /** The subscription of a completed activity. */
  ofActivity(activityInstanceKey: number): CompensationRow | undefined {
    return this.#row(this.#ofActivity.first(activityInstanceKey));
  }

  /** What a handler undoes. */
  ofHandler(handlerInstanceKey: number): CompensationRow | undefined {
    return this.#row(this.#ofHandler.first(handlerInstanceKey));
  }

  /** How many are not undone yet of those that a throw event asked for. */
  openOfThrower(throwEventInstanceKey: number): number {
    return this.#ofThrower.count(throwEventInstanceKey);
  }

  /** Keys of all compensation subscriptions of a process instance. */
  ofInstance(processInstanceKey: number): readonly number[] {
    return this.#ofInstance.keys(processInstanceKey);
  }

  /** Changes the state of a row that exists. */
  put(key: number, state: CompensationRow['state'], value: CompensationRow['value']): void {
    this.table.put(key, { key, state, value });
  }

  #row(key: number | undefined): CompensationRow | undefined {
    return key === undefined ? undefined : this.table.get(key);
  }
}

function keyOrNone(key: number): number | undefined {
  return key < 0 ? undefined : key;
}
