/**
 * The state that all RPC handlers of a scripted gateway share. That is a fake gateway for tests, whose script says how each RPC behaves.
 */
import { status } from '@grpc/grpc-js';
import type { JobStore } from '../job-store.ts';
import { behaviorAt, type Rpc, type RpcBehavior, type Script, type ScriptStatus } from './script.ts';
import type { ScriptedJobs } from './scripted-jobs.ts';
import type { WireLog } from './wire-log.ts';

export interface GatewayState {
  script: Script;
  readonly store: JobStore;
  readonly jobs: ScriptedJobs;
  readonly log: WireLog;
}

/** The behaviour of an RPC now. */
export const behaviorNow = ({ script, log }: GatewayState, rpc: Rpc): RpcBehavior => behaviorAt(script, rpc, log.sinceMs());

/** A status as grpc-js has it. */
export const refusal = (name: ScriptStatus) =>
  Object.assign(new Error(`scripted ${name}`), { code: status[name], details: `scripted ${name}` });
