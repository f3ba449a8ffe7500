/** Reads from the history what has become of a process instance. */
import { type GetResultResponse, ResultState } from '@millrace/proto/v1/jobs';
import { documentOfVariables } from '../../../../core/protocol/document.ts';
import { isJobDefinition, RESULT_VARIABLE } from '../../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { CollectionName, Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, Page, PositionToken, QueryProblem, ReadModel, Search } from '../../../downstream/read-model/queries.ts';
import { SilentLeader } from '../../../partition/replica/silent-leader.ts';
import type { Caller } from '../authorization/caller.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { refusalOfQuery, scopeOf } from '../dispatch/queries.ts';
import { type Operation, operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** `movedTo`: the instance has this key since a move. Undefined: there is no such instance, or the caller may not see it. */
export type Outcome = GetResultResponse | { readonly movedTo: bigint } | Refusal | undefined;

/** Longest wait until the history has what the partition has processed, ms. */
const WAIT_MS = 5_000;
const VARIABLES_PER_PAGE = 1_000;

type Instance = Item<'processInstances'>;

/** Returns the outcome as of the last command that the partition of the key has processed. */
export async function outcomeInHistory(
  key: bigint,
  readModel: ReadModel,
  { repairs }: ServiceContext,
  caller: Caller | undefined,
): Promise<Outcome> {
  const position = await repairs.processedPosition(key).catch((error: unknown) => {
    if (error instanceof SilentLeader) return refuse(status.UNAVAILABLE, error.message);
    throw error;
  });
  if (isProblem<Refusal>(position)) return position.code === status.NOT_FOUND ? undefined : position;
  return await new OutcomeQueries(readModel, position, caller).outcomeOf(key);
}

class OutcomeQueries {
  readonly #readModel: ReadModel;
  readonly #position: PositionToken;
  readonly #caller: Caller | undefined;

  constructor(readModel: ReadModel, position: PositionToken, caller: Caller | undefined) {
    this.#readModel = readModel;
    this.#position = position;
    this.#caller = caller;
  }

  async outcomeOf(key: bigint): Promise<Outcome> {
    const instance = await this.#first('processInstances', { processInstanceKey: String(key) });
    if (instance === undefined || isProblem<Refusal>(instance)) return instance;
    const isJob = isJobDefinition({ versionTag: instance.processDefinitionVersionTag });
    const denied = isJob ? undefined : await this.#refuseUnreadable(key);
    if (denied !== undefined) return denied;
    if (instance.movedToKey) return { movedTo: BigInt(instance.movedToKey) };
    if (instance.isEndUnknown)
      return refuse(status.FAILED_PRECONDITION, `process instance ${key} ended while the history was off, so its result is not known`);
    const running = { processInstanceKey: key, state: ResultState.RESULT_STATE_RUNNING, result: '' };
    const canceled = { ...running, state: ResultState.RESULT_STATE_CANCELED };
    if (instance.state === 'TERMINATED') return isJob ? await this.#endOfRun(canceled) : canceled;
    if (instance.state === 'COMPLETED') {
      const result = (isJob ? await this.#retryOf(key) : undefined) ?? (await this.#resultOf(instance, isJob));
      return typeof result === 'string' ? { ...running, state: ResultState.RESULT_STATE_COMPLETED, result } : result;
    }
    const incident = instance.hasIncident ? await this.#incidentIn(instance) : undefined;
    if (incident === undefined || isProblem<Refusal>(incident)) return incident ?? running;
    const { elementId, errorType, errorMessage } = incident;
    const keys = { incidentKey: BigInt(incident.incidentKey), processInstanceKey: BigInt(incident.processInstanceKey) };
    return { ...running, state: ResultState.RESULT_STATE_INCIDENT, incident: { ...keys, elementId, errorType, errorMessage } };
  }

  async #endOfRun(canceled: GetResultResponse): Promise<Outcome> {
    const run = await this.#runOf(canceled.processInstanceKey);
    if (run === undefined || isProblem<Refusal>(run)) return run;
    if (run.nextKey) return { movedTo: BigInt(run.nextKey) };
    return run.state === 'FAILED' ? { ...canceled, state: ResultState.RESULT_STATE_FAILED, failure: run.errorMessage ?? '' } : canceled;
  }

  /** If a completed run was retried, points to the retry, whose result then counts for the old key. */
  async #retryOf(key: bigint): Promise<Exclude<Outcome, GetResultResponse>> {
    const run = await this.#runOf(key);
    if (run === undefined) return undefined;
    if (isProblem<Refusal>(run)) return run;
    return run.nextKey ? { movedTo: BigInt(run.nextKey) } : undefined;
  }

  #runOf(key: bigint): Promise<Item<'runs'> | Refusal | undefined> {
    return this.#first('runs', { processInstanceKey: String(key) });
  }

  /** The result of a deployed process is its variables. They need the permission to read, since others may have created the instance. */
  async #refuseUnreadable(key: bigint): Promise<Refusal | undefined> {
    if (this.#caller === undefined) return undefined;
    const reading = operations.getProcessInstance;
    const found =
      this.#caller.grant(reading).refusal ?? (await this.#first('processInstances', { processInstanceKey: String(key) }, reading));
    if (found !== undefined) return isProblem<Refusal>(found) ? found : undefined;
    return refuse(status.PERMISSION_DENIED, `the rules of --access do not allow to read process instance ${key}`);
  }

  /** Undefined: the history has deleted the instance meanwhile. */
  async #resultOf({ processInstanceKey }: Instance, isJob: boolean): Promise<string | Refusal | undefined> {
    const filter = { processInstanceKey, scopeKey: processInstanceKey, ...(isJob && { name: RESULT_VARIABLE }) };
    const variables: Item<'variables'>[] = [];
    for (let after: string | undefined, isLast = false; !isLast;) {
      const page = await this.#search('variables', {
        filter,
        page: { limit: VARIABLES_PER_PAGE, after },
        fullValues: true,
        mayShorten: true,
      });
      if (isProblem<Refusal>(page)) return page;
      variables.push(...page.items);
      after = page.endCursor ?? undefined;
      isLast = after === undefined || (!page.isShortened && page.items.length < VARIABLES_PER_PAGE);
    }
    if (variables[0] !== undefined) return isJob ? variables[0].value : documentOfVariables(variables);
    const instance = await this.#first('processInstances', { processInstanceKey });
    return instance === undefined || isProblem<Refusal>(instance) ? instance : '{}';
  }

  /** The oldest incident of an instance, or else one of an instance that it has called. The depth of calls limits the search. */
  async #incidentIn({ processInstanceKey }: Instance): Promise<Item<'incidents'> | Refusal | undefined> {
    const own = await this.#first('incidents', { processInstanceKey, state: 'ACTIVE' });
    if (own !== undefined) return own;
    const called = await this.#first('processInstances', { parentProcessInstanceKey: processInstanceKey, hasIncident: true });
    if (called !== undefined) return isProblem<Refusal>(called) ? called : await this.#incidentIn(called);
    // The incident was resolved a moment ago, or is hidden from the caller.
    const still = this.#caller && (await this.#first('processInstances', { processInstanceKey, hasIncident: true }));
    if (still === undefined || isProblem<Refusal>(still)) return still;
    return refuse(
      status.PERMISSION_DENIED,
      `process instance ${processInstanceKey} has called one with an incident, which the rules of --access do not allow to see`,
    );
  }

  async #first<C extends CollectionName>(collection: C, filter: Filter<C>, operation?: Operation): Promise<Item<C> | Refusal | undefined> {
    const page = await this.#search(collection, { filter, page: { limit: 1 } }, operation);
    return isProblem<Refusal>(page) ? page : page.items[0];
  }

  async #search<C extends CollectionName>(
    collection: C,
    search: Search<C>,
    operation: Operation = operations.getResult,
  ): Promise<Page<C> | Refusal> {
    const place = { after: [this.#position], partitions: [this.#position.partitionId], timeoutMs: WAIT_MS };
    const page = await this.#readModel.search(collection, search, { ...place, ...scopeOf(operation, this.#caller) });
    return isProblem<QueryProblem>(page) ? refusalOfQuery(page) : page;
  }
}
