/**
 * Maps each field of each collection of the history (read model) to its SQL. `x` is always the collection's own table. Names such as
 * `:state` are placeholders, which are filled in for each query.
 */

import { BATCH_OPERATION_STATES } from '../../../../core/protocol/values/batch-operation.ts';
import { BATCH_ITEM_STATES, type CollectionName, type Fields } from '../collections.ts';
import { wholeValueSql } from '../long-values.ts';
import { objectReleaseSource } from '../object-releases.ts';
import { batchPlaceSql, partKeySql } from '../part-keys.ts';
import { causeSources } from './cause-sql.ts';
import { jobPhaseColumns, jobPhaseSource } from './job-phase-sql.ts';
import { jobProgressSources } from './job-progress-sql.ts';
import { cutEntrySource, journalSource } from './journal-sql.ts';
import { runSource } from './run-sql.ts';
import { suspensionSource } from './suspension-sql.ts';

/** How a collection is read from the tables. */
export interface Source<C extends CollectionName> {
  /** Tables. Joins that a query does not need cost nothing. */
  readonly from: string;
  /** The column that identifies a row and gives the order. */
  readonly key: string;
  /** A column that has the same order as the key, and indexes. */
  readonly time?: string;
  readonly tenant: string;
  /** SQL of each field. Fields that only filters have are in {@link FILTER_COLUMNS} and `related-sql.ts`. */
  readonly columns: { readonly [F in keyof Fields<C> as Fields<C>[F] extends { readonly isFilterOnly: true } ? never : F]: string };
}

/** Fields whose keys come from the deployment partition. */
export const DEFINITION_KEYS: ReadonlySet<string> = new Set([
  'processDefinitionKey',
  'decisionDefinitionKey',
  'decisionRequirementsKey',
  'rootDecisionDefinitionKey',
  'formKey',
  'resourceKey',
]);
/** Fields whose keys may come from any partition. They are stored as decimal digits. */
export const REMOTE_KEYS: ReadonlySet<string> = new Set([
  'correlatedMessageSubscriptions.messageKey',
  'processInstances.movedToKey',
  'processInstances.movedFromKey',
  'runs.nextKey',
  'batchOperationItems.itemKey',
  'batchOperationItems.processInstanceKey',
]);

/** JSON fields that have a canonical form and a digest beside them, and so are compared by value. Other JSON is compared as text. */
export const JSON_FORMS: ReadonlySet<string> = new Set(['variables.value', 'messages.variables', 'decisionInstances.result']);
/** Longer values of variables are cut in a search. */
export const VALUE_CHARACTERS_MAX = 8_191;

const businessId = 'i.business';

/** SQL of fields that only filters have. */
export const FILTER_COLUMNS: { readonly [C in CollectionName]?: Readonly<Record<string, string>> } = {
  processInstances: {
    hasRetriesLeft: 'EXISTS (SELECT 1 FROM job j WHERE j.instance = x.key AND j.retried = 1 AND j.ended IS NULL)',
    isSuspendedItself: ':isSuspendedItself',
  },
  variables: { formerValues: 'x.former' },
  incidents: { errorHashCode: 'x.hash' },
  jobs: { businessId },
  userTasks: { businessId },
  messageSubscriptions: {
    businessId,
    messageSubscriptionType: 'CASE WHEN x.instance IS NULL THEN 1 ELSE 0 END',
    processDefinitionName: 'd.name',
    processDefinitionVersion: 'd.version',
  },
  correlatedMessageSubscriptions: { businessId },
  processDefinitions: {
    isLatestVersion: `(x.state = 0 AND
      x.version = (SELECT max(version) FROM definition o WHERE o.process = x.process AND o.tenant = x.tenant AND o.state = 0))`,
  },
  decisionDefinitions: {
    isLatestVersion: 'x.version = (SELECT max(version) FROM decision o WHERE o.decision = x.decision AND o.tenant = x.tenant)',
  },
  decisionInstances: { businessId },
  batchOperations: { operationType: 'x.type', partOf: `CASE WHEN x.plan LIKE '{"partOf":"%' THEN substr(x.plan, 12, 19) END` },
};

/** Returns the SQL of a field that items have. */
export function columnOf(collection: CollectionName, name: string): string | undefined {
  return (sources[collection].columns as Readonly<Record<string, string>>)[name];
}

/** Columns of items that belong to an element of a process instance. `x`: the table of the items. */
const place = {
  processDefinitionKey: 'x.definition',
  processDefinitionId: 'd.process',
  processInstanceKey: 'x.instance',
  rootProcessInstanceKey: 'coalesce(i.root, x.instance)',
  elementId: 'x.element',
  elementInstanceKey: 'x.element_instance',
  tenantId: 'd.tenant',
};

/** Items that belong to a process instance, with their definition. */
function ofInstance(table: string, definition = 'x.definition'): { from: string; key: string; tenant: string } {
  return {
    from: `${table} x LEFT JOIN instance i ON i.key = x.instance LEFT JOIN definition d ON d.key = ${definition}`,
    key: 'x.key',
    tenant: 'd.tenant',
  };
}

/** A subscription of an element has the definition of its instance. */
const DEFINITION_OF_SUBSCRIPTION = 'coalesce(x.definition, i.definition)';
/** A command names its instance, or something in it. */
const INSTANCE_OF_AUDIT_ENTRY = 'coalesce(x.instance, n.instance, j.instance, u.instance, e.instance, p.key)';
const NAME_OF_ELEMENT = 'LEFT JOIN element_name n ON n.definition = x.definition AND n.element = x.element';

export const sources: { readonly [C in CollectionName]: Source<C> } = {
  processInstances: {
    from: 'instance x LEFT JOIN definition d ON d.key = x.definition',
    key: 'x.key',
    time: 'x.started',
    tenant: 'd.tenant',
    columns: {
      processInstanceKey: 'x.key',
      processDefinitionKey: 'x.definition',
      processDefinitionId: 'x.process',
      processDefinitionName: 'd.name',
      processDefinitionVersion: 'd.version',
      processDefinitionVersionTag: 'd.version_tag',
      parentProcessInstanceKey: 'x.parent',
      parentElementInstanceKey: 'x.parent_element',
      rootProcessInstanceKey: 'coalesce(x.root, x.key)',
      startDate: 'x.started',
      endDate: 'CASE WHEN x.end_unknown = 0 THEN x.ended END',
      state: ':state',
      suspendedDate: ':suspendedSince',
      hasIncident: 'x.incidents > 0',
      tags: 'x.tags',
      businessId: 'x.business',
      tenantId: 'd.tenant',
      isEndUnknown: 'x.end_unknown = 1',
      movedToKey: 'x.moved_to',
      movedFromKey: 'x.moved_from',
    },
  },
  elementInstances: {
    ...ofInstance('element'),
    from: `${ofInstance('element').from} ${NAME_OF_ELEMENT}`,
    columns: {
      elementInstanceKey: 'x.key',
      processInstanceKey: 'x.instance',
      rootProcessInstanceKey: 'coalesce(i.root, x.instance)',
      processDefinitionKey: 'x.definition',
      processDefinitionId: 'd.process',
      elementId: 'x.element',
      elementName: 'coalesce(n.name, x.element)',
      type: 'x.type',
      state: 'x.state',
      startDate: 'x.started',
      endDate: 'x.ended',
      hasIncident: 'x.incidents > 0',
      incidentKey: 'x.incident',
      tenantId: 'd.tenant',
      elementInstanceScopeKey: 'x.scope',
    },
  },
  variables: {
    ...ofInstance('variable', 'i.definition'),
    columns: {
      variableKey: 'x.key',
      name: 'x.name',
      value: wholeValueSql('x'),
      isTruncated: `length(substr(${wholeValueSql('x')}, 1, ${VALUE_CHARACTERS_MAX + 1})) > ${VALUE_CHARACTERS_MAX}`,
      scopeKey: 'x.scope',
      processInstanceKey: 'x.instance',
      rootProcessInstanceKey: 'coalesce(i.root, x.instance)',
      tenantId: 'd.tenant',
    },
  },
  incidents: {
    ...ofInstance('incident'),
    columns: {
      ...place,
      incidentKey: 'x.key',
      jobKey: 'x.job',
      errorType: 'x.type',
      errorMessage: 'x.message',
      state: 'x.state',
      creationTime: 'x.created',
      resolutionTime: 'x.resolved',
    },
  },
  jobs: {
    ...ofInstance('job'),
    columns: {
      ...place,
      jobKey: 'x.key',
      type: 'x.type',
      worker: 'x.worker',
      ...jobPhaseColumns,
      retries: 'x.retries',
      kind: 'x.kind',
      listenerEventType: 'x.listener',
      errorCode: 'x.error_code',
      errorMessage: 'x.error_message',
      hasFailedWithRetriesLeft: 'x.retried = 1',
      isDenied: 'x.denied = 1',
      deniedReason: 'x.denied_reason',
      customHeaders: 'x.headers',
      deadline: 'x.deadline',
      creationTime: 'x.created',
      endTime: 'x.ended',
      priority: 'x.priority',
      tags: 'x.tags',
      failureCount: 'coalesce(x.failures, 0)',
      failedWorkers: 'x.failed_workers',
      timeoutCount: 'coalesce(x.timeouts, 0)',
      attempt: 'coalesce(x.attempt, 1)',
    },
  },
  userTasks: {
    ...ofInstance('user_task'),
    from: `${ofInstance('user_task').from} ${NAME_OF_ELEMENT}`,
    columns: {
      ...place,
      userTaskKey: 'x.key',
      name: 'n.name',
      state: 'x.state',
      assignee: 'x.assignee',
      candidateGroups: 'x.groups',
      candidateUsers: 'x.users',
      priority: 'x.priority',
      dueDate: 'x.due',
      followUpDate: 'x.follow_up',
      creationDate: 'x.created',
      completionDate: 'x.ended',
      formKey: 'x.form',
      externalFormReference: 'x.external_form',
      customHeaders: 'x.headers',
      tags: 'i.tags',
      processName: 'd.name',
      processDefinitionVersion: 'd.version',
    },
  },
  messages: {
    from: 'message x',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      messageKey: 'x.key',
      name: 'x.name',
      correlationKey: 'x.correlation',
      messageId: 'x.message_id',
      state: 'x.state',
      variables: 'x.variables',
      publicationTime: 'x.published',
      deadline: 'x.deadline',
      tenantId: 'x.tenant',
    },
  },
  messageSubscriptions: {
    ...ofInstance('subscription', DEFINITION_OF_SUBSCRIPTION),
    columns: {
      ...place,
      processDefinitionKey: DEFINITION_OF_SUBSCRIPTION,
      messageSubscriptionKey: 'x.key',
      messageName: 'x.name',
      correlationKey: 'x.correlation',
      messageSubscriptionState: 'x.state',
      lastUpdatedDate: 'x.updated',
    },
  },
  correlatedMessageSubscriptions: {
    ...ofInstance('correlation', DEFINITION_OF_SUBSCRIPTION),
    columns: {
      ...place,
      processDefinitionKey: DEFINITION_OF_SUBSCRIPTION,
      subscriptionKey: 'x.subscription',
      messageKey: 'x.message',
      messageName: 'x.name',
      correlationKey: 'x.correlation',
      correlationTime: 'x.correlated',
      // The cast is needed because a bare number in ORDER BY would name a column.
      partitionId: 'CAST(:partition AS BIGINT)',
    },
  },
  actions: {
    from: `deed x LEFT JOIN incident n ON n.key = x.target LEFT JOIN job j ON j.key = x.target LEFT JOIN user_task u ON u.key = x.target
      LEFT JOIN element e ON e.key = x.target LEFT JOIN instance p ON p.key = x.target
      LEFT JOIN instance i ON i.key = ${INSTANCE_OF_AUDIT_ENTRY} LEFT JOIN definition d ON d.key = i.definition`,
    key: 'x.key',
    tenant: 'd.tenant',
    columns: {
      actionKey: 'x.key',
      actor: 'x.actor',
      valueType: 'x.value_type',
      intent: 'x.intent',
      time: 'x.at',
      processInstanceKey: INSTANCE_OF_AUDIT_ENTRY,
      processDefinitionId: 'd.process',
      businessId: 'i.business',
      refusal: 'x.refusal',
      tenantId: 'd.tenant',
    },
  },
  suspensions: suspensionSource,
  ...causeSources,
  ...jobProgressSources,
  journalEntries: journalSource,
  jobPhases: jobPhaseSource,
  runs: runSource,
  cutEntries: cutEntrySource,
  objectReleases: objectReleaseSource,
  timers: {
    ...ofInstance('timer'),
    columns: { ...place, timerKey: 'x.key', dueDate: 'x.due', repetitions: 'x.repetitions' },
  },
  sequenceFlows: {
    // `flows` has a line feed before each id, so its first line is empty.
    from: `instance x JOIN :flows ON f.value != '' LEFT JOIN definition d ON d.key = x.definition`,
    key: partKeySql('x.key', 'f.key'),
    tenant: 'd.tenant',
    columns: {
      sequenceFlowId: 'f.value',
      processInstanceKey: 'x.key',
      rootProcessInstanceKey: 'coalesce(x.root, x.key)',
      processDefinitionKey: 'x.definition',
      processDefinitionId: 'x.process',
      elementId: 'f.value',
      tenantId: 'd.tenant',
    },
  },
  processDefinitions: {
    from: 'definition x LEFT JOIN file f ON f.key = x.key',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      processDefinitionKey: 'x.key',
      processDefinitionId: 'x.process',
      name: 'x.name',
      version: 'x.version',
      versionTag: 'x.version_tag',
      resourceName: 'f.name',
      hasStartForm: 'x.has_start_form = 1',
      state: 'x.state',
      tenantId: 'x.tenant',
      deploymentTime: 'x.deployed',
    },
  },
  decisionDefinitions: {
    from: 'decision x LEFT JOIN requirements r ON r.key = x.requirements',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      decisionDefinitionKey: 'x.key',
      decisionDefinitionId: 'x.decision',
      name: 'x.name',
      version: 'x.version',
      decisionRequirementsId: 'r.requirements',
      decisionRequirementsKey: 'x.requirements',
      decisionRequirementsName: 'r.name',
      decisionRequirementsVersion: 'r.version',
      tenantId: 'x.tenant',
    },
  },
  decisionRequirements: {
    from: 'requirements x LEFT JOIN file f ON f.key = x.key',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      decisionRequirementsKey: 'x.key',
      decisionRequirementsId: 'x.requirements',
      decisionRequirementsName: 'x.name',
      version: 'x.version',
      resourceName: 'f.name',
      tenantId: 'x.tenant',
    },
  },
  decisionInstances: {
    from: 'evaluation x LEFT JOIN instance i ON i.key = x.instance',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      decisionEvaluationInstanceKey: "(x.evaluation + :base) || '-' || x.place",
      decisionEvaluationKey: 'x.evaluation',
      decisionDefinitionKey: 'x.decision',
      decisionDefinitionId: 'x.decision_id',
      decisionDefinitionName: 'x.name',
      decisionDefinitionVersion: 'x.version',
      decisionDefinitionType: 'x.type',
      decisionRequirementsKey: 'x.requirements',
      rootDecisionDefinitionKey: 'x.root_decision',
      state: 'x.state',
      evaluationDate: 'x.evaluated',
      evaluationFailure: 'x.failure',
      result: 'x.result',
      evaluatedInputs: 'x.inputs',
      matchedRules: 'x.rules',
      processDefinitionKey: 'x.definition',
      processInstanceKey: 'x.instance',
      rootProcessInstanceKey: 'coalesce(i.root, x.instance)',
      elementInstanceKey: 'x.element_instance',
      tenantId: 'x.tenant',
    },
  },
  batchOperations: {
    from: 'batch_operation x',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      batchOperationKey: 'x.key',
      batchOperationType: 'x.type',
      state: 'x.state',
      startDate: 'x.started',
      endDate: 'x.ended',
      actorType: 'CASE WHEN x.started_by IS NOT NULL THEN 0 END',
      actorId: 'x.started_by',
      operationsTotalCount: 'x.total',
      operationsCompletedCount: 'x.completed',
      operationsFailedCount: 'x.failed',
      plan: 'x.plan',
      processDefinitionId: 'x.process',
    },
  },
  batchOperationItems: {
    from: 'batch_item x JOIN batch_operation o ON o.key = x.operation',
    key: 'x.key',
    tenant: 'o.tenant',
    columns: {
      batchOperationKey: 'x.operation',
      operationType: 'o.type',
      itemKey: 'x.item',
      processInstanceKey: 'x.instance',
      state: `CASE WHEN x.state = 0 AND o.state = ${BATCH_OPERATION_STATES.indexOf('CANCELED')} THEN ${BATCH_ITEM_STATES.indexOf('CANCELED')}
        ELSE x.state END`,
      processedDate: 'x.ended',
      errorMessage: 'x.error',
      itemIndex: batchPlaceSql('x.key', 'x.operation'),
    },
  },
  forms: {
    from: 'form x LEFT JOIN file f ON f.key = x.key',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      formKey: 'x.key',
      formId: 'x.form',
      version: 'x.version',
      versionTag: 'x.version_tag',
      resourceName: 'f.name',
      tenantId: 'x.tenant',
    },
  },
  deletedForms: {
    from: 'deleted_form x',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: { formKey: 'x.key', formId: 'x.form', version: 'x.version', tenantId: 'x.tenant' },
  },
  resources: {
    from: 'resource x LEFT JOIN file f ON f.key = x.key',
    key: 'x.key',
    tenant: 'x.tenant',
    columns: {
      resourceKey: 'x.key',
      resourceId: 'x.resource',
      version: 'x.version',
      versionTag: 'x.version_tag',
      resourceName: 'f.name',
      tenantId: 'x.tenant',
    },
  },
};
