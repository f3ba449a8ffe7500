/**
 * Serves callers with the permission `tasks`: the user tasks that name them or one of their groups, and nothing else. After checking that a
 * task is the caller's, it runs the ordinary operation as a delegate: the same caller, with `read` and `operate` for this request.
 */
import type { Item } from '../../downstream/read-model/collections.ts';
import { oversizedFilter } from '../../downstream/read-model/queries/limits.ts';
import { VARIABLE_FIELDS } from '../../downstream/read-model/queries/variable-sql.ts';
import type { Filter, VisiblePart } from '../../downstream/read-model/queries.ts';
import { type AccessRule, type Caller, groupNamesOf } from '../../gateway/service/authorization/caller.ts';
import { claimUserTask } from '../../gateway/service/commands/user-task-commands.ts';
import { delegateOf } from '../access/task-rules.ts';
import { accepted, invalidRequest, RequestError } from '../http/problem-document.ts';
import { type Operation, type RestContext, type RestReply, type RestRequest, requesterOf, runRpc, servedBy } from './operation.ts';
import { ask, notFound, readJson, searchOf } from './queries/ask.ts';

type Task = Item<'userTasks'>;

/** Longest wait until the history has the earlier commands of a task's partition, ms. */
const WAIT_MS = 5_000;

/** A request of a caller who has rules with `tasks`. */
export interface TaskRequest {
  readonly operation: Operation;
  readonly request: RestRequest;
  readonly body: Uint8Array;
  readonly context: RestContext;
  readonly caller: Caller;
  readonly taskRules: readonly AccessRule[];
}

/** A request about one of the caller's tasks. */
interface Checked extends TaskRequest {
  readonly task: Task;
  /** Runs the operation as the delegate, with another body if there is one. */
  readonly run: (body?: object) => Promise<RestReply> | RestReply;
}

/** What the caller may do with one of their tasks, by the id of the route. */
const ABOUT_ONE: Readonly<Record<string, (checked: Checked) => Promise<RestReply> | RestReply>> = {
  getUserTask: ({ run }) => run(),
  getUserTaskForm: ({ run }) => run(),
  searchUserTaskVariables: readVariables,
  searchUserTaskEffectiveVariables: readVariables,
  assignUserTask: claim,
  unassignUserTask: unclaim,
  completeUserTask: complete,
};

/** Whether `tasks` allows a route, for some tasks. */
export function isForOwnTasks({ id }: Operation): boolean {
  return id === 'searchUserTasks' || Object.hasOwn(ABOUT_ONE, id);
}

/** Answers a route for which {@link isForOwnTasks} holds. What the caller's other rules allow stays allowed. */
export async function answerForOwnTasks(asked: TaskRequest): Promise<RestReply> {
  const { operation, request, body, context, caller, taskRules } = asked;
  const { refusal, limits } = caller.grant(servedBy(operation));
  if (limits === undefined) return await operation.run(request, body, context);
  const answer = ABOUT_ONE[operation.id];
  if (answer === undefined) return await search(asked);
  const key = request.path['userTaskKey'] ?? '';
  const delegated = { ...request, caller: delegateOf(caller, taskRules) };
  const isCommand = servedBy(operation).permission.includes('operate');
  const task = await (isCommand ? latestTask : knownTask)(key, delegated, context);
  if (task === undefined || !isOwn(task, caller) || limits.some((part) => isIn(task, part)))
    return refusal === undefined ? await operation.run(request, body, context) : notFound('userTasks', key);
  if (isCommand && hasEnded(task)) throw new RequestError(404, 'NOT_FOUND', `the user task ${key} has ended`);
  const run = (other?: object) => operation.run(delegated, other === undefined ? body : Buffer.from(JSON.stringify(other)), context);
  return await answer({ ...asked, request: delegated, task, run });
}

async function knownTask(key: string, request: RestRequest, context: RestContext): Promise<Task | undefined> {
  return (await ask(request, context, (readModel, options) => readModel.get('userTasks', key, options))).item;
}

/**
 * Reads the task for a command's check. It waits until the history has caught up with the task's partition, and follows the task if its
 * instance has moved, whatever the request's headers say.
 */
async function latestTask(key: string, request: RestRequest, context: RestContext): Promise<Task | undefined> {
  const taskAfter = async (present: string): Promise<Task | undefined> => {
    const wait = { after: [accepted(await context.gateway.repairs.processedPosition(BigInt(present)))], timeoutMs: WAIT_MS };
    const found = await ask(request, context, (model, options) => model.get('userTasks', present, { ...options, ...wait }), 'followed');
    return found.item;
  };
  const task = await taskAfter(key);
  return task === undefined || task.userTaskKey === key ? task : await taskAfter(task.userTaskKey);
}

function isOwn({ assignee, candidateUsers, candidateGroups }: Task, { name, groups }: Caller): boolean {
  return assignee === name || candidateUsers.includes(name) || groupNamesOf(groups).some((one) => candidateGroups.includes(one));
}

function isIn({ tenantId, processDefinitionId }: Task, { tenantIds, processIds }: VisiblePart): boolean {
  return (tenantIds?.includes(tenantId) ?? true) && (processIds?.includes(processDefinitionId) ?? true);
}

function hasEnded({ state }: Task): boolean {
  return state === 'COMPLETED' || state === 'CANCELED';
}

function forbidden(problem: string): RequestError {
  return new RequestError(403, 'FORBIDDEN', problem);
}

/**
 * Searches as the delegate, who sees all tasks in the tenants and processes of the rules. An added filter keeps only the caller's own, and
 * those that the caller's other rules let them read.
 */
async function search({ operation, request, body, context, caller, taskRules }: TaskRequest): Promise<RestReply> {
  const given = readJson(body);
  const { filter = {} } = searchOf<'userTasks'>(given);
  const readRules = caller.rules.flatMap((rule) => (rule.may.includes('read') ? [{ ...rule, may: ['read' as const] }] : []));
  if (namesVariables(filter)) {
    // Such a filter would tell the values of variables that the task does not see.
    if (readRules.length === 0) throw forbidden(`${caller.name} may not read, which a search by variables needs: filter by other fields`);
    return await operation.run(request, body, context);
  }
  const groups = groupNamesOf(caller.groups);
  const allowed: Filter<'userTasks'>[] = [
    { assignee: { $eq: caller.name } },
    { candidateUser: { $eq: caller.name } },
    ...(groups.length === 0 ? [] : [{ candidateGroup: { $in: groups } }]),
    ...readRules.map(({ tenants, processes }) => ({
      ...(tenants && { tenantId: { $in: tenants } }),
      ...(processes && { processDefinitionId: { $in: processes } }),
    })),
  ];
  const limited = JSON.stringify({ ...given, filter: { $and: [filter, { $or: allowed }] } });
  return await operation.run({ ...request, caller: delegateOf(caller, taskRules, readRules) }, Buffer.from(limited), context);
}

/** Whether a filter has a condition on variables. Throws for a filter that is too large. */
function namesVariables(filter: object): boolean {
  const oversized = oversizedFilter(filter);
  if (oversized !== undefined) throw invalidRequest(oversized.problem);
  const text = JSON.stringify(filter);
  return VARIABLE_FIELDS.some((name) => text.includes(`"${name}":`));
}

/** Refuses the variables of an ended task, because the instance goes on, and the caller must not see its later values. */
function readVariables({ task, caller, run }: Checked): Promise<RestReply> | RestReply {
  if (hasEnded(task))
    throw forbidden(`the user task ${task.userTaskKey} has ended, and ${caller.name} may read only the variables of open ones`);
  return run();
}

function refuseIfTaken({ task: { userTaskKey, assignee }, caller }: Checked): void {
  if (assignee !== null && assignee !== caller.name)
    throw new RequestError(409, 'INVALID_STATE', `the user task ${userTaskKey} is assigned to ${assignee}, who must unclaim it first`);
}

function claim(checked: Checked): Promise<RestReply> | RestReply {
  const { caller, body, run } = checked;
  const given = readJson(body);
  if (given['assignee'] !== caller.name)
    throw forbidden(
      `${caller.name} may not operate, which assigning a task to others needs: to claim it, send your own name as 'assignee'`,
    );
  refuseIfTaken(checked);
  return run({ ...given, allowOverride: false });
}

function unclaim(checked: Checked): Promise<RestReply> | RestReply {
  const { userTaskKey, assignee, candidateUsers, candidateGroups } = checked.task;
  refuseIfTaken(checked);
  if (assignee === null) return {};
  if (candidateUsers.length + candidateGroups.length === 0)
    throw new RequestError(
      409,
      'INVALID_STATE',
      `the user task ${userTaskKey} has no candidates to claim it: ask an operator to assign it`,
    );
  return checked.run();
}

/** A task that nobody has is claimed first, so that its assignee tells who completed it. */
async function complete(checked: Checked): Promise<RestReply> {
  const { task, caller, request, context, run } = checked;
  refuseIfTaken(checked);
  if (task.assignee === null)
    await runRpc(
      claimUserTask,
      { userTaskKey: BigInt(task.userTaskKey), assignee: caller.name, action: '' },
      context,
      requesterOf(request),
    );
  return await run();
}
