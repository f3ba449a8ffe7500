/** Every option of a worker, with its default. */
import type { Client, ClientOptions, VariableCodec } from '@millrace/client';
import type { NamesOf } from '@millrace/client/internal';
import type { ClusterRole } from './connection/cluster.ts';
import type { JobGateway } from './connection/gateway.ts';
import type { AnyInterceptor } from './interceptors/interceptor.ts';
import type { Job } from './job/job.ts';
import type { Logger } from './telemetry/log.ts';
import type { Duration } from './time/duration.ts';
import type { Timing } from './time/timing.ts';

/** All ways to fetch jobs. */
export const sourceChoices = ['auto', 'job-stream', 'push', 'poll'] as const;

/** How jobs are fetched. */
export type SourceChoice = (typeof sourceChoices)[number];

/**
 * One cluster of a worker. Exactly one of `address`, `addresses`, `client`, `gateway`, or none for
 * the environment's.
 */
export interface ClusterOptions {
  /** Name in `job.cluster`, metrics and status. Unique. */
  readonly id: string;
  /** A gateway, host:port; default the environment's, else 127.0.0.1:26500. */
  readonly address?: string;
  /** Several gateways of the same cluster. */
  readonly addresses?: readonly string[];
  /** A client of your own; it stays open when the worker closes. */
  readonly client?: Client;
  /** A transport of your own. */
  readonly gateway?: JobGateway;
  /** How a client of its own connects: auth, tls, interceptors, retry. */
  readonly connect?: ClientOptions;
  /** Part of the demand relative to other clusters; default 1. */
  readonly weight?: number;
  /**
   * `draining` clusters are asked for jobs like active ones; a `standby` only while no other is up.
   * Default `active`.
   */
  readonly role?: ClusterRole;
}

export interface WorkerOptions<U extends readonly AnyInterceptor[] = readonly AnyInterceptor[]>
  extends Omit<ClusterOptions, 'id' | 'weight' | 'role'> {
  /** Has no effect. */
  readonly edition?: 2027 | undefined;
  /** Several clusters with one demand; instead of the address options. */
  readonly clusters?: readonly ClusterOptions[];
  /** Name the broker writes into each lease; default the host's name and process id. */
  readonly name?: string;
  /** Credits: jobs held at once; default 32. */
  readonly max?: number;
  /** Lease of each job; default '60s'. */
  readonly lease?: Duration;
  /**
   * A job whose lease ends this often in a row without an outcome, as when it kills its workers, gets an incident; default 5.
   * 0: never. Only Millrace counts them.
   */
  readonly maxLostLeases?: number;
  /** How jobs are fetched; default `auto`: the best the broker offers. */
  readonly source?: SourceChoice;
  /** Longest a poll is parked at the broker; default '30s'. On Millrace at least 500 ms. On Zeebe, 0 asks with growing waits. */
  readonly longPoll?: Duration;
  /** How often a push source polls for jobs that Zeebe's stream passed over; default '30s'. */
  readonly backlogPoll?: Duration;
  /** Tenants whose jobs are wanted; default those of `MILLRACE_WORKER_TENANT_IDS`, else the client's. */
  readonly tenants?: readonly string[];
  /**
   * Interceptors of all tasks, outermost first; built-in ones take their places outside of yours
   * (`layers`).
   */
  readonly use?: U;
  /**
   * Where warnings go; default standard error: text on a terminal, one JSON line each elsewhere. A logger of pino or winston
   * needs no adapter.
   */
  readonly log?: Logger;
  /**
   * Log each job that fails, with its stack trace; at most 10 a minute for each job type. Default
   * true.
   */
  readonly logFailures?: boolean;
  /**
   * Called after a failed attempt was reported, with what the handler threw. `final`: no attempt is left. Only a drain waits
   * for it, and what it throws is logged. A lost lease and a `BpmnError` do not call it.
   */
  readonly onFailure?: ((job: Job, error: unknown, info: { readonly final: boolean }) => unknown) | undefined;
  /**
   * Send what handlers write to `ctx.log`, from `info` on, to the broker, where `millrace show` prints it. Fields named like
   * credentials are redacted. Default true, with one warning if fields bypass a `log` of your own.
   */
  readonly sendLogs?: boolean;
  /** Has no effect. */
  readonly steps?: 'strict' | undefined;
  /** Seals and offloads variables and the results of steps: `createCodec` of `@millrace/codec`. Default: that of its client. */
  readonly codec?: VariableCodec | undefined;
  /** Look for credits that outlive their lease; default true unless NODE_ENV is `production`. */
  readonly leakDetection?: boolean;
  /** Time that running handlers get when the worker drains; default '10s'. */
  readonly drainDeadline?: Duration;
  /** The clock; for tests. */
  readonly timing?: Timing;
}

const connectionOptionNames = { address: true, addresses: true, client: true, gateway: true, connect: true } as const;

/** Names of all options of a cluster. The compiler compares them with the type. */
export const clusterOptionNames: NamesOf<ClusterOptions> = {
  ...connectionOptionNames,
  id: true,
  weight: true,
  role: true,
};

/** The same for a worker. */
export const workerOptionNames: NamesOf<WorkerOptions> = {
  ...connectionOptionNames,
  edition: true,
  clusters: true,
  name: true,
  max: true,
  lease: true,
  maxLostLeases: true,
  source: true,
  longPoll: true,
  backlogPoll: true,
  tenants: true,
  use: true,
  log: true,
  logFailures: true,
  onFailure: true,
  sendLogs: true,
  steps: true,
  codec: true,
  leakDetection: true,
  drainDeadline: true,
  timing: true,
};

/** Default values of `WorkerOptions`. */
export const workerDefaults = {
  max: 32,
  lease: '60s',
  maxLostLeases: 5,
  source: 'auto',
  longPoll: '30s',
  backlogPoll: '30s',
  drainDeadline: '10s',
} as const satisfies Partial<WorkerOptions>;
