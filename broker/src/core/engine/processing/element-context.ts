/** The element instance that the engine works on, and why a step of its lifecycle cannot go on. */
import type { ExecutableElement } from '../../model/executable.ts';
import type { Problem } from '../../protocol/problem.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { ErrorType, GatewayCondition } from '../../protocol/values/incident.ts';
import type { ElementType } from '../../protocol/values/process-instance.ts';
import type { ElementInstanceRow } from '../state/element-instances.ts';
import type { Cell } from '../state/table.ts';
import type { Processing } from './processing.ts';

/** Why an element cannot continue. It becomes an incident of the element. */
export interface Failure extends Problem {
  readonly errorType: ErrorType;
  /** The scope whose variables must be corrected; by default the element itself. */
  readonly variableScopeKey?: number;
  readonly conditions?: readonly GatewayCondition[];
}

export function failure(errorType: ErrorType, problem: string, variableScopeKey?: number): Failure {
  return variableScopeKey === undefined ? { errorType, problem } : { errorType, problem, variableScopeKey };
}

/**
 * An element instance while the engine works on it: its key, its model element, its row, and the current step.
 *
 * - It lives for one step at most. A later step makes a new one with {@link contextOf}.
 * - {@link instance} is always the row as the last event left it, so it may be read after each `emit`.
 * - The element is that of the definition the instance had when the context was made. After a migration a new
 *   context is needed.
 */
export class ElementContext {
  readonly p: Processing;
  readonly key: number;
  readonly element: ExecutableElement;
  /**
   * For a child of a loop: whether the completion condition of the loop is true with this child.
   */
  endsLoop = false;
  /** For a child of a large loop: its output as JSON. It is written to the collection later. */
  loopOutput = '';
  /** For a process that ends: a job has called it, and no call activity. The state forgets that with the last event. */
  isCalledByJob = false;
  /** Of a process that is being terminated: the id of its run does not stay taken. */
  freesId = false;
  readonly #cell: Cell<ElementInstanceRow>;
  #value: Value<'PROCESS_INSTANCE'> | undefined;

  /** `value`: see {@link value}, if the caller has it already. */
  constructor(p: Processing, cell: Cell<ElementInstanceRow>, element: ExecutableElement, value?: Value<'PROCESS_INSTANCE'>) {
    this.p = p;
    this.key = cell.row.key;
    this.element = element;
    this.#cell = cell;
    this.#value = value;
  }

  /** The current row, or the last one after the element instance has ended. */
  get instance(): ElementInstanceRow {
    return this.#cell.row;
  }

  /** The value of its PROCESS_INSTANCE records: it says what the element instance is, not how far it has come. */
  get value(): Value<'PROCESS_INSTANCE'> {
    this.#value ??= instanceValue(this.instance);
    return this.#value;
  }
}

/** The context of an element instance; undefined when the instance has ended. */
export function contextOf(p: Processing, key: number): ElementContext | undefined {
  const cell = p.state.elements.cell(key);
  if (cell === undefined) return undefined;
  const { processDefinitionKey, elementId } = cell.row;
  return new ElementContext(p, cell, p.models.element(processDefinitionKey, elementId));
}

/** The context of the scope around an element, unless that is the process: a process does nothing when a child begins or completes. */
export function innerScopeOf({ p, instance }: ElementContext): ElementContext | undefined {
  return instance.flowScopeKey === instance.processInstanceKey ? undefined : contextOf(p, instance.flowScopeKey);
}

/** The value of a PROCESS_INSTANCE record for an element instance. Who has a context takes {@link ElementContext.value}. */
export function instanceValue(row: ElementInstanceRow): Value<'PROCESS_INSTANCE'> {
  return {
    bpmnElementType: row.elementType,
    elementId: row.elementId,
    bpmnProcessId: row.bpmnProcessId,
    version: row.version,
    processDefinitionKey: row.processDefinitionKey,
    processInstanceKey: row.processInstanceKey,
    flowScopeKey: row.flowScopeKey,
    bpmnEventType: row.eventType,
    parentProcessInstanceKey: row.parentProcessInstanceKey,
    parentElementInstanceKey: row.parentElementInstanceKey,
    tenantId: row.tenantId,
    targetElementId: '',
    loopSize: -1,
    loopOutput: '',
    callRootKey: -1,
  };
}

/** The value of a PROCESS_INSTANCE record for an element that is, or will be, in a scope; or for a flow in it. */
export function valueInScope(
  scope: ElementInstanceRow,
  { type, id, eventType }: Pick<ExecutableElement, 'id' | 'eventType'> & { readonly type: ElementType },
  targetElementId = '',
): Value<'PROCESS_INSTANCE'> {
  // Each member is written out: spreading the common members costs ten times as much.
  return {
    bpmnElementType: type,
    elementId: id,
    bpmnProcessId: scope.bpmnProcessId,
    version: scope.version,
    processDefinitionKey: scope.processDefinitionKey,
    processInstanceKey: scope.processInstanceKey,
    flowScopeKey: scope.key,
    bpmnEventType: eventType,
    parentProcessInstanceKey: scope.parentProcessInstanceKey,
    parentElementInstanceKey: scope.parentElementInstanceKey,
    tenantId: scope.tenantId,
    targetElementId,
    loopSize: -1,
    loopOutput: '',
    callRootKey: -1,
  };
}
