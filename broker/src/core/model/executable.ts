/**
 * The executable model that the engine interprets. It is built once for each deployed resource,
 * never changes, and contains no XML.
 */
import type { Expression } from '../feel/expression.ts';
import type { StoredBackoff } from '../protocol/stored-backoff.ts';
import type { ElementType, EventType } from '../protocol/values/process-instance.ts';

/** A value in a model: a fixed text, or a FEEL expression after `=`. */
export type ModelText = { readonly kind: 'text'; readonly text: string } | { readonly kind: 'feel'; readonly expression: Expression };

/** A process of a resource, ready to run. */
export interface ExecutableProcess {
  readonly id: string;
  readonly name: string;
  /** `zeebe:versionTag`; empty when absent. */
  readonly versionTag: string;
  /** The PROCESS element itself: scope of all others. */
  readonly root: ExecutableElement;
  /**
   * All elements by id: the root and the flow nodes at any depth. Sequence flows are in
   * {@link flows}.
   */
  readonly elements: ReadonlyMap<string, ExecutableElement>;
  readonly flows: ReadonlyMap<string, SequenceFlow>;
}

/** A sequence flow. BPMN 2.0.2 section 8.4.13. */
export interface SequenceFlow {
  readonly id: string;
  readonly source: ExecutableElement;
  readonly target: ExecutableElement;
  /** Condition of a flow after an exclusive or inclusive gateway. */
  readonly condition: Expression | undefined;
}

/**
 * A flow node, the process, or a sub-process. Members that an element type does not have are
 * undefined or empty.
 */
export interface ExecutableElement {
  readonly id: string;
  readonly name: string;
  readonly type: ElementType;
  readonly eventType: EventType;
  /** The container this element lies in; undefined for the process. */
  readonly scope: ExecutableElement | undefined;
  /** In file order. The engine takes flows and tests conditions in this order. */
  readonly incoming: readonly SequenceFlow[];
  readonly outgoing: readonly SequenceFlow[];
  /** Default flow of an exclusive or inclusive gateway. */
  readonly defaultFlow: SequenceFlow | undefined;
  /** `zeebe:input` and `zeebe:output` in file order. */
  readonly inputs: readonly Mapping[];
  readonly outputs: readonly Mapping[];
  /**
   * `millrace:propagateResult`. On an activity: its result goes to the enclosing scopes even if a local variable has the same name. On a
   * boundary event: the variables of the error that it catches are passed on.
   */
  readonly propagatesResult?: boolean;
  /** `millrace:propagateErrors`: this event sub-process catches before the boundary events of its scope, and they can catch its errors. */
  readonly propagatesErrors?: boolean;
  /** `millrace:keepCompensation`: what has completed in this sub-process can be compensated after its termination, too. */
  readonly keepsCompensation?: boolean;
  /** `millrace:joinBranches` of an inclusive gateway: it does not wait for tokens that have yet to pass the gateway with this id. */
  readonly splitId?: string | undefined;
  /**
   * Multi-instance characteristics. The multi-instance body has the same element id as its
   * instances.
   */
  readonly loop: MultiInstance | undefined;
  /** Attached boundary events, compensation ones included, in file order. */
  readonly boundaryEvents: readonly ExecutableElement[];
  /** The activity this boundary event is attached to. */
  readonly attachedTo: ExecutableElement | undefined;
  /** Of a container: its flow nodes, event sub-processes included, in file order. */
  readonly children: readonly ExecutableElement[];
  /** Of a container: its event sub-processes. */
  readonly eventSubProcesses: readonly ExecutableElement[];
  /** Of a container: its start events. For an event sub-process exactly one, with a trigger. */
  readonly startEvents: readonly ExecutableElement[];
  /**
   * What an event catches or throws, also the message of a receive task. Undefined for none events.
   */
  readonly trigger: Trigger | undefined;
  /** Of a boundary event or the start event of an event sub-process: whether it interrupts. */
  readonly interrupting: boolean;
  readonly executionListeners: readonly ExecutionListener[];
  readonly taskListeners: readonly TaskListener[];
  /**
   * The job of an element that job workers execute: a task, a throw or end event, or an ad-hoc
   * sub-process.
   */
  readonly job: JobDefinition | undefined;
  readonly script: { readonly expression: Expression; readonly resultVariable: string } | undefined;
  readonly calledElement: CalledElement | undefined;
  readonly calledDecision: CalledDecision | undefined;
  readonly userTask: UserTask | undefined;
  readonly adHoc: AdHoc | undefined;
  /** `isForCompensation`: the activity runs only as a compensation handler. */
  readonly forCompensation: boolean;
  /** Of an activity: the handler that is associated with its compensation boundary event. */
  readonly compensationHandler: ExecutableElement | undefined;
  /** `zeebe:property` name and value. */
  readonly properties: Readonly<Record<string, string>>;
}

/** `zeebe:input` or `zeebe:output`: `target` is a dotted path of names. */
export interface Mapping {
  readonly source: ModelText;
  readonly target: readonly string[];
  /** `millrace:source` of an input: the exact name of a variable. If that variable exists, it is used instead of `source`. */
  readonly variable?: string | undefined;
}

/**
 * `multiInstanceLoopCharacteristics` with `zeebe:loopCharacteristics`. BPMN 2.0.2 section 13.3.7.
 */
export interface MultiInstance {
  readonly sequential: boolean;
  readonly inputCollection: Expression;
  /** Empty when absent. */
  readonly inputElement: string;
  readonly outputCollection: string;
  readonly outputElement: Expression | undefined;
  readonly completionCondition: Expression | undefined;
  /** With `millrace:isolatePasses`, each iteration (a *pass*) has its own copy of the variables, except for these names. */
  readonly shared?: ReadonlySet<string> | undefined;
  readonly writeThrough?: WriteThrough | undefined;
}

/** `millrace:writeThrough`: what an isolated pass writes to a variable from around its loop is written there, too. */
export interface WriteThrough {
  /** The names that belong to the pass in any case: its item, its counter and its output. */
  readonly local: ReadonlySet<string>;
  /**
   * For each enclosing pass and for the process: the names that its expressions read. They belong to that scope even while they have no
   * value.
   */
  readonly readAround: readonly ReadonlySet<string>[];
}

/** What an event catches or throws. */
export type Trigger =
  | {
      readonly kind: 'message';
      readonly name: ModelText;
      /** Absent for message start events of a process, throw and end events. */
      readonly correlationKey: Expression | undefined;
      /**
       * `zeebe:publishMessage` of a throw event, end event or send task: the engine publishes the
       * message itself.
       */
      readonly publish: PublishMessage | undefined;
    }
  | { readonly kind: 'timer'; readonly timer: 'date' | 'duration' | 'cycle'; readonly value: ModelText }
  | { readonly kind: 'signal'; readonly name: ModelText }
  /**
   * `code` is undefined for an event that catches all errors. It can be an expression where the
   * event throws.
   */
  | { readonly kind: 'error'; readonly code: ModelText | undefined }
  | { readonly kind: 'escalation'; readonly code: ModelText | undefined }
  | {
      readonly kind: 'link';
      readonly name: string /** Of a throw: the catch of that name in the same scope. */;
      readonly target: ExecutableElement | undefined;
    }
  | { readonly kind: 'terminate' }
  /**
   * `activity` is the activity that a throw event compensates. Undefined for all activities of the
   * scope.
   */
  | { readonly kind: 'compensation'; readonly activity: ExecutableElement | undefined }
  | {
      readonly kind: 'conditional';
      readonly condition: Expression;
      /** Variables whose change tests the condition: by default those that it reads. Empty for all variables. */
      readonly variableNames: readonly string[];
      readonly variableEvents: readonly ('create' | 'update')[];
    };

/** `zeebe:publishMessage`. */
export interface PublishMessage {
  readonly correlationKey: ModelText;
  readonly messageId: ModelText | undefined;
  /** ISO 8601 duration or FEEL; absent: 0. */
  readonly timeToLive: ModelText | undefined;
}

/** `zeebe:taskDefinition` with `zeebe:taskHeaders`. */
export interface JobDefinition {
  readonly type: ModelText;
  readonly retries: ModelText;
  readonly headers: Readonly<Record<string, string>>;
  /** `zeebe:jobPriorityDefinition`; absent: 0. */
  readonly priority: ModelText | undefined;
  readonly linkedResources: readonly LinkedResource[];
  /** `millrace:backoff`. */
  readonly backoff?: StoredBackoff;
}

/** `zeebe:linkedResource`: a deployed file that the worker of a job needs. */
export interface LinkedResource {
  readonly resourceId: ModelText;
  readonly resourceType: string;
  readonly linkName: string;
  readonly binding: Binding;
}

/** `zeebe:executionListener`. */
export interface ExecutionListener {
  /**
   * `beforeAll` runs once before a loop reads its collection, `cancel` when a process instance is
   * terminated.
   */
  readonly event: 'beforeAll' | 'start' | 'end' | 'cancel';
  readonly type: ModelText;
  readonly retries: ModelText;
  /**
   * Headers of the element and of the listener. If both have a header, the one of the listener
   * counts.
   */
  readonly headers: Readonly<Record<string, string>>;
}

/** `zeebe:taskListener` of a native user task. */
export interface TaskListener {
  readonly event: 'creating' | 'assigning' | 'updating' | 'completing' | 'canceling';
  readonly type: ModelText;
  readonly retries: ModelText;
}

/** Which version of a called resource is meant. */
export type Binding = { readonly kind: 'latest' } | { readonly kind: 'deployment' } | { readonly kind: 'versionTag'; readonly tag: string };

/** `zeebe:calledElement`. */
export interface CalledElement {
  readonly processId: ModelText;
  readonly propagateAllChildVariables: boolean;
  readonly propagateAllParentVariables: boolean;
  /** `millrace:returnChanges`: only the variables that the called process has written come back. */
  readonly returnsChanges?: boolean;
  readonly binding: Binding;
  /**
   * Business id of the called instance. An empty text means none; undefined means that of the
   * caller.
   */
  readonly businessId: ModelText | undefined;
}

/** `zeebe:calledDecision`. */
export interface CalledDecision {
  readonly decisionId: ModelText;
  readonly resultVariable: string;
  readonly binding: Binding;
  /** An expression for the version tag, instead of the tag in `binding`. */
  readonly versionTag: Expression | undefined;
}

/** A user task of either kind. */
export interface UserTask {
  /**
   * True with `zeebe:userTask`: the broker manages the task itself. Otherwise it is a job of the
   * type `io.camunda.zeebe:userTask`.
   */
  readonly native: boolean;
  readonly assignee: ModelText | undefined;
  readonly candidateGroups: ModelText | undefined;
  readonly candidateUsers: ModelText | undefined;
  readonly dueDate: ModelText | undefined;
  readonly followUpDate: ModelText | undefined;
  readonly priority: ModelText | undefined;
  readonly form:
    | { readonly key: ModelText }
    | { readonly id: ModelText; readonly binding: Binding }
    | { readonly external: ModelText }
    | undefined;
  /** Key of an embedded form (`zeebe:userTaskForm`), as in the header of the job. */
  readonly embeddedFormKey: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** `adHocSubProcess` with `zeebe:adHoc`. */
export interface AdHoc {
  readonly activeElements: Expression | undefined;
  readonly completionCondition: Expression | undefined;
  readonly cancelRemainingInstances: boolean;
  readonly outputCollection: string;
  readonly outputElement: Expression | undefined;
  /** The elements that can be activated in it, as JSON: the variable `adHocSubProcessElements`. */
  readonly elements: string;
}
