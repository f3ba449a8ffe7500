/**
 * The table of all operations: who may use each one, and where it runs. gRPC, REST and management take the
 * permission from here. The names are those of the contracts, with a small first letter.
 */

/** What a rule of `--access` can allow. */
export type Permission = 'read' | 'operate' | 'work' | 'deploy' | 'administer' | 'forward';

/** What an operation can need: a permission, any rule at all, only a name, or nothing. */
export type Requirement = Permission | 'anyRule' | 'identify' | 'open';

/** Where an operation runs. */
export type Routing =
  /** At the partition that issued the key in the request. */
  | 'key'
  /** At the partition that owns a text in the request: a correlation key. */
  | 'text'
  /** At any partition, with fail-over. A business id or request id binds it to the owner of that text. */
  | 'anywhere'
  /** At the deployment partition. */
  | 'home'
  /** At all partitions. */
  | 'all'
  /** It shows or changes the cluster of the member that is asked. */
  | 'cluster'
  /** The member that is asked answers alone. */
  | 'local';

/** One row of the table. */
export interface Operation<R extends Routing = Routing> {
  readonly name: string;
  /** A caller needs one of these. */
  readonly permission: readonly Requirement[];
  readonly routing: R;
  /** It reduces the work of the broker, so its command is accepted when the inbox or the disk is nearly full. */
  readonly endsWork: boolean;
  /** It needs `administer` and changes something, so the output of the process names its caller. */
  readonly isAudited: boolean;
}

type Row = Pick<Operation, 'permission' | 'routing'> & { readonly endsWork?: true; readonly onlyReads?: true };

/** A query of the read model, whose answers are merged over all partitions. */
const QUERY = { permission: ['read'], routing: 'all' } as const;

const rows = {
  // Process instances
  createProcessInstance: { permission: ['operate'], routing: 'anywhere' },
  createProcessInstanceWithResult: { permission: ['operate'], routing: 'anywhere' },
  createProcessInstances: { permission: ['operate'], routing: 'anywhere' },
  cancelProcessInstance: { permission: ['operate'], routing: 'key', endsWork: true },
  modifyProcessInstance: { permission: ['operate'], routing: 'key' },
  migrateProcessInstance: { permission: ['operate'], routing: 'key' },
  deleteProcessInstance: { permission: ['operate'], routing: 'key' },
  setVariables: { permission: ['operate'], routing: 'key' },
  resolveIncident: { permission: ['operate'], routing: 'key' },
  moveInstance: { permission: ['administer'], routing: 'key', endsWork: true },
  activateAdHocElements: { permission: ['operate'], routing: 'key' },

  // Messages, signals and evaluations
  publishMessage: { permission: ['operate'], routing: 'text' },
  correlateMessage: { permission: ['operate'], routing: 'text' },
  broadcastSignal: { permission: ['operate'], routing: 'anywhere' },
  evaluateConditional: { permission: ['operate'], routing: 'anywhere' },
  evaluateDecision: { permission: ['operate'], routing: 'anywhere' },
  evaluateExpression: { permission: ['read'], routing: 'local' },

  // Suspensions
  suspendProcessInstance: { permission: ['operate'], routing: 'key', endsWork: true },
  resumeProcessInstance: { permission: ['operate'], routing: 'key' },
  suspendProcess: { permission: ['operate'], routing: 'home', endsWork: true },
  resumeProcess: { permission: ['operate'], routing: 'home' },
  suspendJobType: { permission: ['operate'], routing: 'home', endsWork: true },
  resumeJobType: { permission: ['operate'], routing: 'home' },
  suspendProcessInstancesBatchOperation: { permission: ['operate'], routing: 'home' },
  resumeProcessInstancesBatchOperation: { permission: ['operate'], routing: 'home' },
  listSuspensions: QUERY,

  // User tasks
  completeUserTask: { permission: ['operate'], routing: 'key', endsWork: true },
  assignUserTask: { permission: ['operate'], routing: 'key' },
  claimUserTask: { permission: ['operate'], routing: 'key' },
  updateUserTask: { permission: ['operate'], routing: 'key' },

  // Jobs. `work` is the job stream, and `feed` that of a proxy; `giveBackJob` and `extendLease` are outcomes on it.
  activateJobs: { permission: ['work'], routing: 'all' },
  streamActivatedJobs: { permission: ['work'], routing: 'all' },
  work: { permission: ['work'], routing: 'all' },
  feed: { permission: ['work'], routing: 'all' },
  watchCanceledJobs: { permission: ['work'], routing: 'all' },
  completeJob: { permission: ['work'], routing: 'key', endsWork: true },
  failJob: { permission: ['work'], routing: 'key', endsWork: true },
  throwError: { permission: ['work'], routing: 'key', endsWork: true },
  giveBackJob: { permission: ['work'], routing: 'key', endsWork: true },
  extendLease: { permission: ['work'], routing: 'key', endsWork: true },
  saveCheckpoint: { permission: ['work'], routing: 'key' },
  handOverJob: { permission: ['work'], routing: 'key', endsWork: true },
  updateJob: { permission: ['operate', 'work'], routing: 'key' },
  updateJobTimeout: { permission: ['operate', 'work'], routing: 'key' },
  updateJobPriority: { permission: ['operate'], routing: 'key' },
  updateJobRetries: { permission: ['operate'], routing: 'key' },

  // Workers
  listWorkers: { permission: ['read', 'administer'], routing: 'cluster' },
  getJobBacklog: QUERY,
  listJobDeliveries: { permission: ['administer'], routing: 'cluster', onlyReads: true },

  // Limits of job types
  setJobLimit: { permission: ['administer'], routing: 'home', endsWork: true },
  removeJobLimit: { permission: ['administer'], routing: 'home', endsWork: true },
  listJobLimits: { permission: ['read', 'administer'], routing: 'all' },

  // Deployments
  deployProcess: { permission: ['deploy'], routing: 'home' },
  deployResource: { permission: ['deploy'], routing: 'home' },
  deleteResource: { permission: ['deploy'], routing: 'home' },

  // Batch operations
  createBatchOperation: { permission: ['operate'], routing: 'home' },
  cancelProcessInstancesBatchOperation: { permission: ['operate'], routing: 'home' },
  resolveIncidentsBatchOperation: { permission: ['operate'], routing: 'home' },
  resolveProcessInstanceIncidents: { permission: ['operate'], routing: 'home' },
  migrateProcessInstancesBatchOperation: { permission: ['operate'], routing: 'home' },
  modifyProcessInstancesBatchOperation: { permission: ['operate'], routing: 'home' },
  deleteProcessInstancesBatchOperation: { permission: ['operate'], routing: 'home' },
  cancelBatchOperation: { permission: ['operate'], routing: 'home' },
  suspendBatchOperation: { permission: ['operate'], routing: 'home' },
  resumeBatchOperation: { permission: ['operate'], routing: 'home' },
  // The last step of a batch operation that empties a cluster.
  moveMessages: { permission: ['administer'], routing: 'all', endsWork: true },

  // Administration
  addReplica: { permission: ['administer'], routing: 'cluster' },
  removeReplica: { permission: ['administer'], routing: 'cluster' },
  addPartitions: { permission: ['administer'], routing: 'cluster' },
  removePartitions: { permission: ['administer'], routing: 'cluster' },
  getPartitionRemoval: { permission: ['administer'], routing: 'cluster', onlyReads: true },
  // Its plan holds nothing that `getTopology` does not show. Without `dryRun`, it needs `moveReplicas`.
  balanceReplicas: { permission: ['identify'], routing: 'cluster' },
  moveReplicas: { permission: ['administer'], routing: 'cluster' },
  takeBackup: { permission: ['administer'], routing: 'cluster' },
  finalizeUpgrade: { permission: ['administer'], routing: 'home', endsWork: true },
  getStateHash: { permission: ['administer'], routing: 'cluster', onlyReads: true },
  resumeCluster: { permission: ['administer'], routing: 'all', endsWork: true },
  promoteStandby: { permission: ['administer'], routing: 'cluster' },
  inspectCluster: { permission: ['administer'], routing: 'cluster', onlyReads: true },
  listBannedInstances: { permission: ['administer'], routing: 'local', onlyReads: true },
  listExporters: { permission: ['administer'], routing: 'cluster', onlyReads: true },
  changeExporter: { permission: ['administer'], routing: 'cluster' },
  pinClock: { permission: ['administer'], routing: 'all' },
  advanceClock: { permission: ['administer'], routing: 'all' },
  resetClock: { permission: ['administer'], routing: 'all' },
  follow: { permission: ['administer'], routing: 'all', onlyReads: true },
  instanceRecords: { permission: ['administer'], routing: 'key', onlyReads: true },

  // The broker and its cluster. Probes and scrapers have no credentials.
  health: { permission: ['open'], routing: 'local' },
  metrics: { permission: ['open'], routing: 'local' },
  locateWebPage: { permission: ['open'], routing: 'local' },
  // Metrics that name processes, where they are not public. The caller's rule must have no limits.
  processMetrics: { permission: ['read', 'administer'], routing: 'local' },
  // Each command on the stream needs the permission of its own row.
  streamCommands: { permission: ['identify'], routing: 'local' },
  topology: { permission: ['identify'], routing: 'cluster' },
  getTopology: { permission: ['identify'], routing: 'cluster' },
  getStatus: { permission: ['identify'], routing: 'cluster' },
  getLicense: { permission: ['identify'], routing: 'local' },
  getAuthentication: { permission: ['identify'], routing: 'local' },
  getOpenApi: { permission: ['identify'], routing: 'local' },
  // `millrace status`, `retry` and the page show the brokers to whoever works with them.
  cluster: { permission: ['anyRule'], routing: 'cluster' },
  webPage: { permission: ['read'], routing: 'local' },
  serverReflectionInfo: { permission: ['read'], routing: 'local' },

  // The list of clusters. A proxy reads it, and founds the fleet at its first start.
  listClusters: { permission: ['anyRule'], routing: 'cluster' },
  foundFleet: { permission: ['administer', 'forward'], routing: 'cluster' },
  addCluster: { permission: ['administer'], routing: 'cluster' },
  setClusterWeight: { permission: ['administer'], routing: 'cluster' },
  drainCluster: { permission: ['administer'], routing: 'cluster' },
  activateCluster: { permission: ['administer'], routing: 'cluster' },
  removeCluster: { permission: ['administer'], routing: 'cluster' },
  declareClusterLost: { permission: ['administer'], routing: 'cluster' },
  forceHome: { permission: ['administer'], routing: 'cluster' },

  // What proxies and other clusters call
  inspectMember: { permission: ['forward'], routing: 'cluster' },
  locateKeys: { permission: ['forward'], routing: 'all' },
  submitToMember: { permission: ['forward'], routing: 'home' },
  carryCommands: { permission: ['forward'], routing: 'cluster' },
  forward: { permission: ['forward'], routing: 'cluster' },
  postRefresh: { permission: ['forward'], routing: 'home' },
  // What proxies ask of a cluster for queries and repairs. The rules for the caller behind it apply, too.
  ask: { permission: ['forward'], routing: 'all' },
  watchChanges: { permission: ['forward'], routing: 'local' },
  getProcessedPosition: { permission: ['forward'], routing: 'key' },
  writeBatchOperation: { permission: ['forward'], routing: 'home' },
  deleteHistory: { permission: ['forward'], routing: 'key' },
  readInstanceRecords: { permission: ['forward'], routing: 'key' },

  // Queries
  search: QUERY,
  statistics: QUERY,
  questions: QUERY,
  changes: QUERY,
  searchBatchOperations: QUERY,
  getBatchOperation: QUERY,
  searchBatchOperationItems: QUERY,
  searchProcessInstances: QUERY,
  getProcessInstance: QUERY,
  getProcessInstanceCallHierarchy: QUERY,
  getProcessInstanceSequenceFlows: QUERY,
  searchElementInstances: QUERY,
  getElementInstance: QUERY,
  searchVariables: QUERY,
  getVariable: QUERY,
  searchJobs: QUERY,
  searchIncidents: QUERY,
  getIncident: QUERY,
  searchProcessInstanceIncidents: QUERY,
  searchElementInstanceIncidents: QUERY,
  searchMessageSubscriptions: QUERY,
  searchCorrelatedMessageSubscriptions: QUERY,
  searchUserTasks: QUERY,
  getUserTask: QUERY,
  searchUserTaskVariables: QUERY,
  searchUserTaskEffectiveVariables: QUERY,
  getUserTaskForm: QUERY,
  searchProcessDefinitions: QUERY,
  getProcessDefinition: QUERY,
  getProcessDefinitionXML: QUERY,
  getStartProcessForm: QUERY,
  searchResources: QUERY,
  getResource: QUERY,
  getResourceContent: QUERY,
  getResourceContentBinary: QUERY,
  getFormByKey: QUERY,
  searchDecisionDefinitions: QUERY,
  getDecisionDefinition: QUERY,
  getDecisionDefinitionXML: QUERY,
  searchDecisionInstances: QUERY,
  searchDecisionRequirements: QUERY,
  getDecisionRequirements: QUERY,
  getDecisionRequirementsXML: QUERY,
  getDecisionInstance: QUERY,
  getProcessInstanceStatistics: QUERY,
  getProcessInstanceStatisticsByError: QUERY,
  getProcessInstanceStatisticsByDefinition: QUERY,
  getProcessDefinitionStatistics: QUERY,
  getProcessDefinitionInstanceStatistics: QUERY,
  getProcessDefinitionInstanceVersionStatistics: QUERY,
  getProcessDefinitionMessageSubscriptionStatistics: QUERY,
  getGlobalJobStatistics: QUERY,
  getJobTypeStatistics: QUERY,
  getJobWorkerStatistics: QUERY,
  getJobTimeSeriesStatistics: QUERY,
  getJobErrorStatistics: QUERY,
} as const satisfies Readonly<Record<string, Row>>;

export type OperationName = keyof typeof rows;

/** All operations, by name. */
export const operations = Object.fromEntries(
  Object.entries<Row>(rows).map(([name, { permission, routing, endsWork = false, onlyReads }]): [string, Operation] => [
    name,
    { name, permission, routing, endsWork, isAudited: onlyReads !== true && permission.every((needed) => needed === 'administer') },
  ]),
) as { readonly [Name in OperationName]: Operation<(typeof rows)[Name]['routing']> };

/** Returns the operation with exactly this name. Throws if there is none, so nothing is served without a permission. */
export function operationNamed(name: string): Operation {
  if (Object.hasOwn(operations, name)) return operations[name as OperationName];
  throw new Error(`the operation '${name}' has no permission: add a row to the table of operations`);
}
