/** The public API of @millrace/worker/testing. */

export type { InstanceExpectation, InstanceView } from './broker/expect-instance.ts';
export type { IncidentPattern } from './broker/instance-checks.ts';
export type { ElementHistory, IncidentHistory, InstanceHistory, MessageHistory } from './broker/instance-history.ts';
export type { CoveredElement, ProcessCoverage } from './broker/process-coverage.ts';
export type { TestRecord } from './broker/record.ts';
export { createTestBroker, type IdleOptions, type TestBroker, type TestBrokerOptions } from './broker/test-broker.ts';
export type { TestDuration } from './broker/test-duration.ts';
export type { OpenUserTask } from './broker/waits.ts';
export { type CheckReplayOptions, checkReplay, type ReplayReport } from './check-replay.ts';
export type { RecordedJournal } from './fault-gateway/journal-calls.ts';
export { type RecordedGateway, recordedGateway } from './fault-gateway/recorded-gateway.ts';
export type { Phase, Rpc, RpcBehavior, Script, ScriptJobs } from './fault-gateway/script.ts';
export type { WireCall, WireLog } from './fault-gateway/wire-log.ts';
export { createMemoryGateway, type MemoryGateway, type MemoryGatewayOptions } from './memory-gateway.ts';
export type { StepAnswers } from './memory-journal.ts';
export { type RunHandlerOptions, runHandler, testJob } from './run-handler.ts';
export { createVirtualTiming, type VirtualTiming } from './virtual-timing.ts';
