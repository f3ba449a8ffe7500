/**
 * Describes a batch operation (one action on many instances or incidents) to the gateway that starts or changes it: its plan, its items and
 * its result.
 */
import type { Value } from '../../../../core/protocol/value-types.ts';
import type { Freshness, PositionToken, QueryOptions, QueryProblem, ReadModel } from '../../../downstream/read-model/queries.ts';

/** The members of a plan for MOVE_PROCESS_INSTANCE. */
export interface MovePlan {
  readonly sourceClusterId?: number;
  /** Default: for each instance the owner of its id, or else any other active cluster. */
  readonly targetClusterId?: number;
  /** Also moves instances that wait for a signal. They can miss one that is broadcast meanwhile, or get it twice. */
  readonly allowsSignals?: boolean;
  /** Nothing moves. Items complete if the source knows no obstacle. */
  readonly isDryRun?: boolean;
  /** Afterwards the buffered messages of the source move, too. The source must be draining. */
  readonly withMessages?: boolean;
}

/** What is done with each item. Each type uses some of the members. */
export interface BatchPlan extends MovePlan {
  /** What people call the items, such as the name of an element. */
  readonly label?: string;
  /** Most items per second. Default: as many as the broker has room for. */
  readonly rate?: number;
  /** RESOLVE_INCIDENT: tries that a job without any gets. */
  readonly retries?: number;
  /** MIGRATE_PROCESS_INSTANCE. The key is decimal digits. */
  readonly targetProcessDefinitionKey?: string;
  readonly mappingInstructions?: readonly { readonly sourceElementId: string; readonly targetElementId: string }[];
  /** Both are true by default. */
  readonly checkJoins?: boolean | undefined;
  readonly checkCompensation?: boolean | undefined;
  /** MODIFY_PROCESS_INSTANCE */
  readonly moveInstructions?: readonly { readonly sourceElementId: string; readonly targetElementId: string }[];
  /** ADD_VARIABLE: JSON text of an object. */
  readonly variables?: string;
}

/** One thing to act on. */
export interface BatchItem {
  /** Key of an incident or a process instance. */
  readonly itemKey: string;
  readonly processInstanceKey: string;
  readonly processDefinitionId: string;
  readonly tenantId: string;
  /** The job of an incident that cannot be resolved before the job has new tries. */
  readonly jobKey?: string | undefined;
}

/** Items that can be gone through more than once. */
export interface ChosenItems extends Iterable<BatchItem> {
  readonly length: number;
}

export type Batch = Value<'BATCH_OPERATION'>;

/** The state that a caller wants an operation to have. */
export type BatchControl = 'CANCELED' | 'SUSPENDED' | 'ACTIVE';

/** What an operation says about itself, besides its plan. */
export type BatchHead = Pick<Batch, 'operationType' | 'bpmnProcessId' | 'tenantId'>;

/** An operation that was started or changed, and the log positions of that write, one for each cluster. */
export interface WrittenBatch {
  readonly batchOperationKey: bigint;
  readonly positions: readonly PositionToken[];
}

/** A request to cancel, suspend or resume a batch operation. */
export interface BatchChange {
  readonly key: bigint;
  readonly to: BatchControl;
  /** Asks the read model about what the caller may change. It throws if there is no answer. */
  find<T extends Freshness>(query: (readModel: ReadModel, options: QueryOptions) => Promise<T | QueryProblem>): Promise<T>;
}
