/** The public API of @millrace/client. */

export { readDurationMs } from '@millrace/proto/duration';
export type { ApiCodec } from './api/coded-calls.ts';
export type { ClientApi } from './api/create-api.ts';
export type { Api } from './api/gen/api.ts';
export type { AuthOptions } from './auth.ts';
export { type ExponentialBackoff, exponentialBackoffMs } from './backoff.ts';
export type { ArchiveHealth, Backup, BackupCommands } from './backup-commands.ts';
export { type Client, createClient } from './client.ts';
export type { ClockState, ClusterCommands } from './cluster-commands.ts';
export type { ClusterState, ExporterHealth, Replica, Topology } from './cluster-state.ts';
export type { JobCodec, VariableCodec, WrappableClient } from './codec.ts';
export { type CommandSpan, type CommandTraceApi, type CommandTracingOptions, commandTracing } from './command-tracing.ts';
export type { AwaitStep, Command, CommandName, CommandOf, CommandSettings } from './deprecated.ts';
export { type Duration, parseDuration } from './duration.ts';
export { type ErrorCode, type ErrorDetails, MillraceError } from './errors.ts';
export { failureBackoff } from './failure-backoff.ts';
export type {
  AddClusterRequest,
  ClusterRequest,
  FleetCluster,
  FleetClusterReport,
  FleetCommands,
  FleetState,
  RiskyChangeOptions,
} from './fleet-commands.ts';
export { groupsOf } from './groups.ts';
export type { InstanceCommands, MigrateInstanceRequest, SetVariablesRequest } from './instance-commands.ts';
export type { AwaitResultRequest, CompletedInstance, CreatedInstance, CreateInstanceRequest } from './instance-creation.ts';
export type { ModifyInstanceRequest, ModifyVariables } from './instance-modification.ts';
export type { Call, Interceptor } from './interceptor.ts';
export type { Batches } from './iterate-stream.ts';
export { type Job, type JobHeaders, type JobKind, type JobUserTask, type ListenerEvent, type RunOfJob, splitHeaders } from './job.ts';
export type {
  CompleteJobRequest,
  FailJobRequest,
  Fenced,
  HandOverJobRequest,
  JobCommands,
  JobResult,
  ReportProgressRequest,
  SaveCheckpointRequest,
  ThrowErrorRequest,
  UpdateJobRequest,
  UpdateJobRetriesRequest,
  UpdateJobTimeoutRequest,
  UserTaskChanges,
} from './job-commands.ts';
export {
  defineJob,
  type EnqueueCommands,
  type EnqueueItem,
  type EnqueueOptions,
  type JobDefaults,
  type JobDefinition,
  type JobRun,
  type ResultOptions,
  type RunKey,
} from './job-definition.ts';
export type { ActivateJobsRequest, JobRequest, JobSources } from './job-sources.ts';
export type {
  JobOutcome,
  JobStream,
  JobStreamOptions,
  JobStreamPool,
  JobSubscription,
  OutcomeReceipt,
  PoolMembership,
  RevokeReason,
  SubscribeRequest,
} from './job-stream-types.ts';
export {
  type JobJournal,
  type JournalEntry,
  type JournalFailure,
  type NewJournalEntry,
  readJournal,
  type WriteJournalRequest,
  type WrittenJournal,
} from './journal.ts';
export { type Jsonified, type JsonValue, parseJson, stringifyJson } from './json.ts';
export {
  type ElementInstanceKey,
  type IncidentKey,
  type JobKey,
  type Key,
  type KeyInput,
  type KeyKind,
  key,
  type ProcessDefinitionKey,
  type ProcessInstanceKey,
  type UserTaskKey,
} from './keys.ts';
export { checkNames, checkNamesOfCall, type NamesOf } from './known-names.ts';
export type { JobLimit, JobLimitUse, JobRate, LimitCommands } from './limit-commands.ts';
export type { FollowRecordsRequest, LogRecord } from './log-records.ts';
export type {
  BroadcastSignalRequest,
  CorrelateMessageRequest,
  EvaluateConditionalRequest,
  MessageCommands,
  PublishMessageRequest,
} from './message-commands.ts';
export type { OAuthOptions } from './oauth.ts';
export type { CallOptions, ClientOptions, CloseOptions, Headers, RetryOptions } from './options.ts';
export type { PartitionCommands, PartitionRemoval, RemovePartitionsRequest } from './partition-commands.ts';
export type { PositionToken, Written } from './position-token.ts';
export type { BatchOperation, BatchOperationItem, BatchOperations, BatchRequest } from './questions/batch-operations.ts';
export type { Erasure, ErasureRequest } from './questions/erasure.ts';
export type {
  ElementInstance,
  Incident,
  JobFailures,
  JobLogLine,
  JobProgress,
  JobState,
  JournalEntryState,
  MessageSubscription,
  ProcessDefinition,
  ProcessInstance,
  PublishedMessage,
  SequenceFlow,
  Timer,
  UserTask,
  Variable,
} from './questions/items.ts';
export type { Collection, InstanceFilter, Questions, Searchable } from './questions/questions.ts';
export type { ReferencedObjects } from './questions/referenced-objects.ts';
export type {
  Comparison,
  FieldFilter,
  Freshness,
  MissingCluster,
  QuestionOptions,
  SearchPage,
  SearchRequest,
  SearchResult,
  VariableFilter,
} from './questions/search.ts';
export type { Statistics, StatisticsAnswer } from './questions/statistics.ts';
export type { BalanceProgress, BalanceRequest } from './replica-balance.ts';
export type {
  DecisionResult,
  Deployable,
  Deployed,
  DeployedDecision,
  DeployedDecisionRequirements,
  DeployedForm,
  DeployedProcess,
  DeploymentWarning,
  EvaluateDecisionRequest,
  EvaluatedDecision,
  ResourceCommands,
} from './resource-commands.ts';
export type { ChangedRuns, ChangeRunsOptions, Run, RunFilter, RunRef, RunState, RunSummary, Runs, SendOptions } from './runs.ts';
export type {
  ListSchedulesRequest,
  Schedule,
  ScheduleChange,
  ScheduleList,
  ScheduleName,
  ScheduleRun,
  ScheduleSettings,
  Schedules,
  SetScheduleOptions,
} from './schedules.ts';
export { describeIssues, type Schema, type SchemaIssue, type SchemaResult } from './standard-schema.ts';
export type {
  ListSuspensionsRequest,
  SuspendRequest,
  Suspension,
  SuspensionChange,
  SuspensionCommands,
  SuspensionTarget,
} from './suspension-commands.ts';
export type { TlsOptions } from './tls.ts';
export { createFetch } from './tls-fetch.ts';
export type { FinalizeUpgradeRequest, MemberBuild } from './upgrade.ts';
export type { UserTaskCommands } from './user-task-commands.ts';
export { checkVariables, encodeVariables, encodeVariablesLeniently, type Variables } from './variables.ts';
export { timeToWire } from './wire-values.ts';
export type {
  ConnectedWorker,
  JobBacklog,
  JobDelivery,
  OpenJobCounts,
  OpenJobType,
  WorkerCommands,
  WorkerList,
  WorkerProtocol,
} from './worker-commands.ts';
