/** A gateway that does what a script says and records what its clients do. */
import { type Metadata, Server, ServerCredentials, type UntypedServiceImplementation } from '@grpc/grpc-js';
import { GatewayService } from '@millrace/proto/gateway';
import { AttemptsService } from '@millrace/proto/v1/attempts';
import { JobStreamService } from '@millrace/proto/v1/job_stream';
import { JobsService } from '@millrace/proto/v1/jobs';
import { JournalService } from '@millrace/proto/v1/journal';
import { ProgressService } from '@millrace/proto/v1/progress';
import { RunsService } from '@millrace/proto/v1/runs';
import { attemptCalls } from './attempt-calls.ts';
import { gatewayCalls } from './gateway-calls.ts';
import { type GatewayState, refusal } from './gateway-state.ts';
import { jobStreamCalls } from './job-stream-calls.ts';
import { journalCalls, type RecordedJournal } from './journal-calls.ts';
import { runCalls } from './run-calls.ts';
import type { Rpc, Script } from './script.ts';
import { openJobs, type ScriptedJobs } from './scripted-jobs.ts';
import { createWireLog, type WireLog } from './wire-log.ts';

/** A running scripted gateway. */
export interface RecordedGateway {
  /** Where it listens, 127.0.0.1:port. */
  readonly address: string;
  readonly log: WireLog;
  readonly jobs: ScriptedJobs;
  /** The journal, progress and log of a job. They stay empty unless the script has `steps`. */
  journalOf?(jobKey: bigint): RecordedJournal;
  /** Replaces the script; phases count from the gateway's start as before. */
  follow(script: Script): void;
  /** Breaks all connections and stops listening. */
  kill(): Promise<void>;
  /** Listens again on the same port. */
  revive(): Promise<void>;
  /** Ends for good. */
  close(): Promise<void>;
}

/** Starts a gateway on a free port of the loopback interface. */
export async function recordedGateway(script: Script = {}): Promise<RecordedGateway> {
  const state: GatewayState = { script, ...openJobs(), log: createWireLog() };
  const { calls, journalOf } = journalCalls(state);
  const ofRuns = script.runs && runCalls(script.runs);
  const gateway = await serveScript(state, {
    ...gatewayCalls(state),
    ...jobStreamCalls(state),
    ...attemptCalls(state),
    ...calls,
    ...ofRuns,
  });
  return { ...gateway, journalOf };
}

/** Adds the jobs of the script, and serves these handlers of the services that a worker calls. */
export async function serveScript(state: GatewayState, calls: UntypedServiceImplementation): Promise<RecordedGateway> {
  for (const { type, count, variables } of state.script.jobs ?? []) {
    if (count === Number.POSITIVE_INFINITY) state.jobs.addEndless(type, variables);
    else for (let added = 0; added < count; added += 1) state.jobs.add(type, variables);
  }
  let server = await listen(state, calls, 0);
  const { port } = server;
  return {
    address: `127.0.0.1:${port}`,
    log: state.log,
    jobs: state.jobs,
    follow(next) {
      state.script = next;
    },
    async kill() {
      server.server.forceShutdown();
    },
    async revive() {
      server = await listen(state, calls, port);
    },
    async close() {
      state.store.close();
      server.server.forceShutdown();
    },
  };
}

async function listen(
  state: GatewayState,
  calls: UntypedServiceImplementation,
  port: number,
): Promise<{ readonly server: Server; readonly port: number }> {
  const server = new Server({ 'grpc.max_concurrent_streams': 10_000 });
  for (const service of [GatewayService, JobStreamService, AttemptsService, JournalService, ProgressService, JobsService, RunsService])
    server.addService(service, guarded(state, calls));
  const bound = await new Promise<number>((resolve, reject) => {
    server.bindAsync(`127.0.0.1:${port}`, ServerCredentials.createInsecure(), (error, boundPort) =>
      error ? reject(error) : resolve(boundPort),
    );
  });
  return { server, port: bound };
}

/** The part of a call that every kind of it has. */
interface AnyCall {
  readonly metadata: Metadata;
  emit(event: 'error', error: Error): unknown;
}

/** The same handlers behind the script's authorization. */
function guarded(state: GatewayState, calls: UntypedServiceImplementation): UntypedServiceImplementation {
  const behind: UntypedServiceImplementation = {};
  for (const [name, handle] of Object.entries(calls)) {
    // Handlers of all kinds of calls take the call first; those of unary ones a callback behind it.
    const run = handle as (call: AnyCall, reply?: (error: Error) => void) => void;
    behind[name] = (call: AnyCall, reply?: (error: Error) => void) => {
      const { authorization } = state.script;
      if (authorization === undefined || call.metadata.get('authorization')[0] === authorization) return run(call, reply);
      state.log.begin(`${name.charAt(0).toUpperCase()}${name.slice(1)}` as Rpc, {}).end('UNAUTHENTICATED');
      if (reply) reply(refusal('UNAUTHENTICATED'));
      else call.emit('error', refusal('UNAUTHENTICATED'));
    };
  }
  return behind;
}
