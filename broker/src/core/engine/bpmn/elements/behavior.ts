/**
 * The hooks through which a BPMN element adds its own work to the lifecycle that all elements
 * share.
 */
import type { ElementContext, Failure } from '../../processing/element-context.ts';
import type { EventTriggerRow } from '../../state/triggers.ts';

/** Whether an element waits after it was activated, or completes by itself. */
export type Progress = 'wait' | 'complete';

/**
 * The hooks of one element type, in the order in which the lifecycle calls them. The README of the
 * engine shows them between the records that are written.
 *
 * - Only `mappings`, `subscribes` and `activated` are required.
 * - A hook that returns a {@link Failure} stops the element with an incident. After the incident
 *   the phase runs again, so a hook may run twice and must allow that.
 * - {@link prepare} evaluates everything that can fail in the activation. {@link enter} and {@link activated} get its result as `plan`, and
 *   only write.
 * - A plan is not stored, so {@link leave} gets it only with {@link completesAtOnce}.
 * - A behaviour has no state of its own: everything it needs later is written by events.
 */
export interface ElementBehavior<Plan = unknown> {
  /** Which mappings apply: `zeebe:input` when it is activated, `zeebe:output` when it completes. */
  readonly mappings: 'both' | 'output' | 'none';
  /**
   * Which subscriptions open at activation. `boundary`: those of its boundary events. `boundary-of-job`: the same, but only if the element
   * has a job. `self`: those of the event itself, or of the events behind an event-based gateway.
   */
  readonly subscribes: 'boundary' | 'boundary-of-job' | 'self' | 'none';
  /** Evaluates everything that can fail, before any subscription opens. */
  prepare?(context: ElementContext): Plan | Failure;
  /** Runs before ELEMENT_ACTIVATED. Creates the job, the user task and so on. */
  enter?(context: ElementContext, plan: Plan): void;
  /**
   * Whether the element completes within the command that activates it, so that {@link leave} gets
   * the plan. Other elements complete in a queued command.
   */
  readonly completesAtOnce?: boolean;
  /** For the body of a loop (a multi-instance activity): the number of its children. */
  loopSize?(plan: Plan): number;
  /** Runs after ELEMENT_ACTIVATED. */
  activated(context: ElementContext, plan: Plan): Progress;
  /** Runs after ELEMENT_COMPLETING and before the output mappings. */
  completing?(context: ElementContext): Failure | undefined;
  /**
   * Whether the element passes on the variables of its trigger, the stored result that completes it, as of a job or message. Default: yes.
   */
  takesTrigger?(context: ElementContext): boolean;
  /** Runs after the output mappings and before the end listeners. */
  mapped?(context: ElementContext): Failure | undefined;
  /** Runs right before ELEMENT_COMPLETED, while the variables of the element still exist. */
  finishing?(context: ElementContext): void;
  /**
   * Runs after ELEMENT_COMPLETED, instead of taking all outgoing flows. `pending` is a trigger that
   * the element has not taken.
   */
  leave?(context: ElementContext, plan: Plan | undefined, pending: EventTriggerRow | undefined): void;
  /** For the body of a loop: whether a queued child may still begin. Default: yes. */
  admits?(context: ElementContext): boolean;
  /**
   * For the body of a loop: writes the variables of a child before its input mappings. Runs again
   * if the activation of the child is repeated.
   */
  childEntering?(context: ElementContext, child: ElementContext): Failure | undefined;
  /** For the body of a loop, or an ad-hoc sub-process: collects the output of a child after its mappings and listeners. */
  childMapped?(context: ElementContext, child: ElementContext): Failure | undefined;
  /** For the body of a loop: runs right before ELEMENT_COMPLETED of a child. */
  childFinishing?(context: ElementContext, child: ElementContext): Failure | undefined;
  /** For an element with children, or a call activity: whether it may complete now. The lifecycle asks whenever a child ends. */
  isDone?(context: ElementContext): boolean;
  /**
   * For an element with children: a child has completed or was terminated. Runs before {@link isDone}.
   */
  childEnded?(context: ElementContext, child: ElementContext, how: 'completed' | 'terminated'): Failure | undefined;
  /**
   * Runs after ELEMENT_TERMINATING and ends what belongs to this element only. 'wait' means that
   * the hook has started something that will end the element later.
   */
  terminating?(context: ElementContext): 'wait' | undefined;
}
