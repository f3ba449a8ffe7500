/**
 * The gRPC service millrace.v1.Searches: searches and reads instances, jobs, incidents and the like in the history. A `TypedCollection`
 * converts one collection's items to messages. The first argument of `historyCall` gives the key whose partition the history must have
 * caught up with before the query runs.
 */
import { EntryKind } from '@millrace/proto/v1/journal';
import { LogLevel } from '@millrace/proto/v1/progress';
import * as wire from '@millrace/proto/v1/searches';
import { documentOf } from '../../../core/protocol/document.ts';
import { service } from '../grpc/service.ts';
import { evaluateExpression } from '../rest/operations/evaluation.ts';
import { type Asker, asker } from '../rest/queries/ask.ts';
import { counter } from '../rest/queries/statistic-page.ts';
import { visibleValues } from '../rest/queries/user-tasks.ts';
import { historyCall } from './history-call.ts';
import { TypedCollection } from './typed-collection.ts';

export const processInstances = new TypedCollection<wire.ProcessInstanceInfo>('processInstances', wire.ProcessInstanceInfo, {
  state: wire.InstanceState,
});
export const incidents = new TypedCollection<wire.IncidentInfo>('incidents', wire.IncidentInfo, { state: wire.IncidentState });
const elements = new TypedCollection<wire.ElementInstanceInfo>('elementInstances', wire.ElementInstanceInfo, { state: wire.InstanceState });
const jobs = new TypedCollection<wire.JobInfo>('jobs', wire.JobInfo, { phase: wire.JobPhase });
const progress = new TypedCollection<wire.JobProgressInfo>('jobProgress', wire.JobProgressInfo, { done: 'int64', of: 'int64' });
const logs = new TypedCollection<wire.JobLogInfo>('jobLogs', wire.JobLogInfo, { level: LogLevel });
const entries = new TypedCollection<wire.JournalEntryInfo>('journalEntries', wire.JournalEntryInfo, {
  kind: EntryKind,
  state: wire.JournalEntryState,
});
const userTasks = new TypedCollection<wire.UserTaskInfo>('userTasks', wire.UserTaskInfo, { state: wire.UserTaskState });
const definitions = new TypedCollection<wire.ProcessDefinitionInfo>('processDefinitions', wire.ProcessDefinitionInfo);
const variables = new TypedCollection<wire.VariableInfo>('variables', wire.VariableInfo);
const flows = new TypedCollection<wire.SequenceFlowInfo>('sequenceFlows', wire.SequenceFlowInfo);
const messages = new TypedCollection<wire.MessageInfo>('messages', wire.MessageInfo, { state: wire.MessageState });
export const subscriptions = new TypedCollection<wire.MessageSubscriptionInfo>('messageSubscriptions', wire.MessageSubscriptionInfo, {
  messageSubscriptionState: wire.MessageSubscriptionState,
});
const correlations = new TypedCollection<wire.CorrelationInfo>('correlatedMessageSubscriptions', wire.CorrelationInfo);
const timers = new TypedCollection<wire.TimerInfo>('timers', wire.TimerInfo);
const decisions = new TypedCollection<wire.DecisionInstanceInfo>('decisionInstances', wire.DecisionInstanceInfo, {
  state: wire.DecisionInstanceState,
});

async function getVariables({ scopeKey, names }: wire.GetVariablesRequest, ask: Asker): Promise<wire.GetVariablesResponse> {
  const key = String(scopeKey);
  const values = await visibleValues(key, ask);
  // No variables may mean an unknown key. Then `get` throws NOT_FOUND.
  if (values.size === 0 && (await ask.search('elementInstances', { filter: { elementInstanceKey: key } })).items.length === 0)
    await ask.get('processInstances', key);
  const wanted = new Set(names);
  return { variables: documentOf([...values].filter(([name]) => wanted.size === 0 || wanted.has(name))) };
}

export const searchesService = service(wire.SearchesService, {
  searchProcessInstances: processInstances.search,
  getProcessInstance: historyCall(
    ({ processInstanceKey }: wire.GetProcessInstanceRequest) => processInstanceKey,
    async ({ processInstanceKey }, ...call) => ({ processInstance: await processInstances.get(processInstanceKey, ...call) }),
  ),
  searchElementInstances: elements.search,
  getVariables: historyCall(
    ({ scopeKey }: wire.GetVariablesRequest) => scopeKey,
    (request, ...call) => getVariables(request, asker(...call)),
  ),
  searchIncidents: incidents.search,
  searchJobs: jobs.search,
  searchJobProgress: progress.search,
  searchJobLogs: logs.search,
  searchJournalEntries: entries.search,
  searchUserTasks: userTasks.search,
  getUserTask: historyCall(
    ({ userTaskKey }: wire.GetUserTaskRequest) => userTaskKey,
    async ({ userTaskKey }, ...call) => ({ userTask: await userTasks.get(userTaskKey, ...call) }),
  ),
  searchProcessDefinitions: definitions.search,
  searchVariables: variables.search,
  evaluateExpression: historyCall(({ scopeKey }: wire.EvaluateExpressionRequest) => scopeKey ?? 'none', evaluateExpression),
  searchSequenceFlows: flows.search,
  getProcessInstanceCallHierarchy: historyCall(
    ({ processInstanceKey }: wire.GetProcessInstanceCallHierarchyRequest) => processInstanceKey,
    async (request, ...call) => {
      const { processInstanceKey } = await asker(...call).get('processInstances', String(request.processInstanceKey));
      const levels = await counter(...call)('callHierarchy', { processInstanceKey });
      return {
        items: levels.map((level) => ({
          ...level,
          processInstanceKey: BigInt(level.processInstanceKey),
          processDefinitionKey: BigInt(level.processDefinitionKey),
        })),
      };
    },
  ),
  searchMessages: messages.search,
  searchMessageSubscriptions: subscriptions.search,
  searchCorrelatedMessageSubscriptions: correlations.search,
  searchTimers: timers.search,
  searchDecisionInstances: decisions.search,
});
