/**
 * Batch operations: one action, such as cancel or migrate, on all instances or incidents that match a filter. The broker carries it out in
 * the background. A "move" takes running instances to another cluster behind the same proxy.
 */

import type { CallOptions } from '../options.ts';
import { checkNestedConditions } from '../values/conditions.ts';
import { type IncidentKey, type Key, type KeyInput, keyToWire, type ProcessInstanceKey } from '../values/keys.ts';
import type { Incident, ProcessInstance } from './items.ts';
import { askRest, type RestQuery, type RestSettings, withQueryDefaults } from './rest-calls.ts';
import type { FieldFilter, SearchRequest, SearchResult } from './search.ts';

/** What to do with everything that matches. Use one of `instances`, `incidents` and `incidentKeys`. */
export interface BatchRequest {
  readonly type:
    | 'CANCEL_PROCESS_INSTANCE'
    | 'SUSPEND_PROCESS_INSTANCE'
    | 'RESUME_PROCESS_INSTANCE'
    | 'RESOLVE_INCIDENT'
    | 'MIGRATE_PROCESS_INSTANCE'
    | 'MODIFY_PROCESS_INSTANCE'
    | 'MOVE_PROCESS_INSTANCE'
    | 'ADD_VARIABLE'
    | 'DELETE_PROCESS_INSTANCE';
  /**
   * Selects running instances; for DELETE_PROCESS_INSTANCE, finished ones. An empty filter or list at
   * any depth is refused, and so are null and undefined: write `{ state: 'ACTIVE' }` for all running instances.
   */
  readonly instances?: FieldFilter<ProcessInstance>;
  /** Selects open incidents. Only for RESOLVE_INCIDENT. */
  readonly incidents?: FieldFilter<Incident>;
  /** Exactly these incidents, at most 100,000. Those that are not open any more are left out. Only for RESOLVE_INCIDENT. */
  readonly incidentKeys?: readonly IncidentKey[];
  /** Only the first ones, the oldest first. */
  readonly limit?: number;
  /** Parameters of the action. Each comment names the `type` that a parameter belongs to. */
  readonly plan?: {
    /** Any type: most items per second in each cluster, a whole number from 1 on. Default: as many as the broker has room for. */
    readonly rate?: number;
    /** RESOLVE_INCIDENT: retries that a job without any gets. Default 1. */
    readonly retries?: number;
    /** MIGRATE_PROCESS_INSTANCE */
    readonly targetProcessDefinitionKey?: string;
    readonly mappingInstructions?: readonly { readonly sourceElementId: string; readonly targetElementId: string }[];
    /** As for `migrateInstance`. Both are true by default. */
    readonly checkJoins?: boolean;
    readonly checkCompensation?: boolean;
    /** MODIFY_PROCESS_INSTANCE */
    readonly moveInstructions?: readonly { readonly sourceElementId: string; readonly targetElementId: string }[];
    /** ADD_VARIABLE. Each is replaced in all scopes of an instance that have it, or else added to the instance. */
    readonly variables?: object;
    /** MOVE_PROCESS_INSTANCE, which needs the permission `administer`: the cluster whose root instances move. */
    readonly sourceClusterId?: number;
    /** Default: for each instance, the cluster that its business id is routed to, or else any other active cluster. */
    readonly targetClusterId?: number;
    /** Also moves instances that wait for a signal. They can miss one that is broadcast meanwhile, or get it twice. */
    readonly allowsSignals?: boolean;
    /** Moves nothing. The items that fail are those that the source would refuse. */
    readonly isDryRun?: boolean;
    /** Then moves the buffered messages of the source, which must be draining. */
    readonly withMessages?: boolean;
  };
  /** The person on whose behalf the request is made, for when the broker cannot tell. It is recorded with every command. */
  readonly actor?: string;
}

/** How far an action with many items is. */
export interface BatchOperation {
  readonly batchOperationKey: Key;
  /** A move shows as MIGRATE_PROCESS_INSTANCE. */
  readonly batchOperationType: Exclude<BatchRequest['type'], 'MOVE_PROCESS_INSTANCE'>;
  /** CREATED: its items are still being listed. */
  readonly state: 'CREATED' | 'ACTIVE' | 'SUSPENDED' | 'CANCELED' | 'COMPLETED';
  readonly startDate: string;
  readonly endDate: string | null;
  /** The person who has asked. */
  readonly actorId: string | null;
  readonly operationsTotalCount: number;
  readonly operationsCompletedCount: number;
  /** Items whose command the broker has refused. */
  readonly operationsFailedCount: number;
}

/** One item, and what became of it. */
export interface BatchOperationItem {
  readonly batchOperationKey: Key;
  /** Key of the incident or of the process instance. */
  readonly itemKey: Key;
  readonly processInstanceKey: ProcessInstanceKey;
  readonly state: 'ACTIVE' | 'COMPLETED' | 'FAILED' | 'CANCELED';
  readonly processedDate: string | null;
  readonly errorMessage: string | null;
}

/** Millrace only: other gateways reject `start` with NOT_FOUND. */
export interface BatchOperations {
  /**
   * Lets the broker act on everything that matches now. It goes on when this program ends, and after a
   * restart of the broker. The answer comes when all items are found and written. For 100,000 or more, that can exceed the
   * default deadline of 10 s: pass `{ deadline: '10m' }`.
   *
   * @example
   * const { batchOperationKey, total } = await client.batchOperations.start({
   *   type: 'RESOLVE_INCIDENT',
   *   incidents: { processDefinitionId: 'order', errorMessage: 'the bank is down' },
   * });
   */
  start(request: BatchRequest, options?: CallOptions): Promise<{ readonly batchOperationKey: Key; readonly total: number }>;
  /** Returns how many items `start` would have now, or rejects as it would. It changes nothing. */
  count(request: BatchRequest): Promise<number>;
  /** Returns how far an operation is. */
  get(key: KeyInput): Promise<BatchOperation>;
  /** Stops an operation for good. What is done stays done. */
  cancel(key: KeyInput): Promise<void>;
  /** Searches the items of operations. */
  items(request?: SearchRequest<BatchOperationItem, FieldFilter<BatchOperationItem>>): SearchResult<BatchOperationItem>;
}

/** Creates the operations. `items` is the search function for their items. */
export function createBatchOperations(settings: RestSettings, items: BatchOperations['items']): BatchOperations {
  /** Where the latest command of this client was written: the next query waits until the gateway knows it. */
  let after: Readonly<Record<string, string>> = {};
  const ask = async (query: Pick<RestQuery, 'method' | 'path' | 'body' | 'headers'>, own = settings): Promise<unknown> => {
    const isCommand = query.method === 'POST';
    const answer = await askRest({ ...query, headers: { ...after, ...query.headers }, isCommand }, own);
    const position = answer.headers.get('millrace-position');
    if (position !== null) after = { 'millrace-after': position };
    return answer.body;
  };
  const pathOf = (key: KeyInput): string => `/v2/batch-operations/${keyToWire(key)}`;
  return {
    async start({ actor, ...request }, options = {}) {
      const headers = actor === undefined ? {} : { 'millrace-actor': encodeURIComponent(actor) };
      const answer = await ask(
        { method: 'POST', path: '/millrace/v1/batch-operations', body: bodyOf(request), headers },
        withQueryDefaults(settings, options),
      );
      return answer as { readonly batchOperationKey: Key; readonly total: number };
    },
    async count({ actor: _actor, ...request }) {
      const answer = await ask({ method: 'POST', path: '/millrace/v1/batch-operations', body: { ...bodyOf(request), isPreview: true } });
      return (answer as { readonly total: number }).total;
    },
    get: async (key) => (await ask({ method: 'GET', path: pathOf(key) })) as BatchOperation,
    async cancel(key) {
      await ask({ method: 'POST', path: `${pathOf(key)}/cancellation` });
    },
    items,
  };
}

/** JSON has no Infinity, which means no limit. */
function bodyOf(request: Omit<BatchRequest, 'actor'>): object {
  checkNestedConditions([request.instances ?? {}, request.incidents ?? {}]);
  return request.limit === Number.POSITIVE_INFINITY ? { ...request, limit: undefined } : request;
}
