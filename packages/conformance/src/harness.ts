/**
 * Runs one client program beside a scripted gateway, and answers what a scenario wants to know of
 * both.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as wait } from 'node:timers/promises';
import { type RecordedGateway, type Rpc, recordedGateway, type Script, type WireCall } from '@millrace/worker/testing';
import { Relay } from './relay.ts';
import { startTokenEndpoint, type TokenBehaviour, type TokenEndpoint } from './token-endpoint.ts';

/** How the client under test is started. */
export interface ClientProgram {
  /** A command line for the shell. */
  readonly command: string;
  /** Folder in which it runs. Default: the current one. */
  readonly directory?: string;
}

/** Settings that the program finds in its environment. */
export interface WorkerSettings {
  /** Jobs held at once. Default: 4. */
  readonly max?: number;
  /** Lease of a job, ms. Default: 10,000. */
  readonly leaseMs?: number;
  /** How long a long poll waits, ms. Default: 2,000. */
  readonly pollMs?: number;
  /** Job types without jobs, which the program registers before its main one. Default: none. */
  readonly idleTypes?: readonly string[];
  /** Longest time of a handler, ms. Default: none. */
  readonly timeoutMs?: number;
  /** The program gets the addresses of so many relays to the gateway, in place of its own. Default: 0. */
  readonly relays?: number;
}

type FilledSettings = WorkerSettings & Required<Omit<WorkerSettings, 'idleTypes' | 'timeoutMs' | 'relays'>>;

/** How the program ended after SIGTERM. */
export interface ProgramExit {
  /** Exit code; undefined when the program still ran at the end of the time. */
  readonly code: number | undefined;
  readonly tookMs: number;
}

/** What a harness is started with. */
export interface HarnessOptions {
  /** What the gateway does. */
  readonly script: Script;
  readonly settings: WorkerSettings;
  /** What the token endpoint does; undefined: there is none. */
  readonly tokens: TokenBehaviour | undefined;
  readonly startGateway?: ((script: Script) => Promise<RecordedGateway>) | undefined;
}

/** RPCs that ask for jobs. */
export const JOB_REQUEST_RPCS: readonly Rpc[] = ['ActivateJobs', 'StreamActivatedJobs', 'Work'];

/** The type of every job. */
export const JOB_TYPE = 'work';
/** How long a program may take until its first request for jobs, ms. */
const FIRST_REQUEST_MAX_MS = 30_000;
/** Characters of the program's output that are kept for the report. */
const OUTPUT_MAX_CHARACTERS = 2_000;
/** Different words that are counted among the program's lines. */
const WORDS_MAX = 1_000;
/** How often a condition is checked, ms. */
const CHECK_INTERVAL_MS = 10;

/** Starts a gateway with the script, a token endpoint if the scenario has one, and the program. */
export async function startHarness(scenario: string, client: ClientProgram, options: HarnessOptions): Promise<Harness> {
  const { script, tokens, startGateway = recordedGateway } = options;
  const recorded = await startGateway(script);
  // The runner, not the scenario, decides whether the gateway offers the job stream, so the setting survives a change of script.
  const gateway: RecordedGateway = { ...recorded, follow: (next) => recorded.follow({ jobStream: script.jobStream ?? false, ...next }) };
  const endpoint = tokens && (await startTokenEndpoint(tokens));
  const settings = { max: 4, leaseMs: 10_000, pollMs: 2_000, ...options.settings };
  const relays = await Promise.all(Array.from({ length: settings.relays ?? 0 }, () => Relay.start(gateway.address)));
  return new Harness(scenario, client, settings, gateway, endpoint, relays);
}

/** A gateway and a client program while a scenario runs. */
export class Harness {
  readonly gateway: RecordedGateway;
  /** The token endpoint, in scenarios that have one. */
  readonly tokens: TokenEndpoint | undefined;
  readonly settings: FilledSettings;
  readonly relays: readonly Relay[];
  readonly #client: ClientProgram;
  readonly #env: NodeJS.ProcessEnv;
  #program: ChildProcess;
  #exitCode: Promise<number>;
  /**
   * For the files of a scenario, and for tokens. A token of an earlier scenario in the cache of a client would be unknown
   * to this endpoint.
   */
  readonly #folder = mkdtempSync(join(tmpdir(), 'millrace-conformance-'));
  readonly #words = new Map<string, number>();
  #output = '';

  constructor(
    scenario: string,
    client: ClientProgram,
    settings: FilledSettings,
    gateway: RecordedGateway,
    tokens: TokenEndpoint | undefined,
    relays: readonly Relay[],
  ) {
    this.relays = relays;
    this.gateway = gateway;
    this.tokens = tokens;
    this.settings = settings;
    this.#client = client;
    const addresses = relays.length > 0 ? relays.map(({ address }) => address) : [gateway.address];
    this.#env = { ...process.env, ...environment(scenario, addresses, settings), ...tokenEnvironment(tokens, this.#folder) };
    [this.#program, this.#exitCode] = this.#start();
  }

  #start(): [program: ChildProcess, exitCode: Promise<number>] {
    // The shell ignores the signal that ends the program, and exits with the program's code.
    const program = spawn(`trap : TERM\n${this.#client.command}\nexit $?`, {
      shell: true,
      // In a process group of its own, so that everything the shell started ends with it.
      detached: true,
      cwd: this.#client.directory,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: this.#env,
    });
    for (const stream of [program.stdout, program.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.#output = (this.#output + text).slice(-OUTPUT_MAX_CHARACTERS);
      });
      createInterface(stream).on('line', (line) => {
        if (/^\w{1,32}$/.test(line) && this.#words.size < WORDS_MAX) this.#words.set(line, this.timesPrinted(line) + 1);
      });
    }
    return [program, new Promise<number>((resolve) => program.on('exit', (code) => resolve(code ?? -1)))];
  }

  /** The path of a file in a folder that is removed after the scenario. */
  pathOf(name: string): string {
    return join(this.#folder, name);
  }

  /** What the program printed last. */
  get output(): string {
    return this.#output;
  }

  /** How often the program has printed this word as a line of its own. */
  timesPrinted(word: string): number {
    return this.#words.get(word) ?? 0;
  }

  /**
   * Resolves when the program asks for jobs for the first time. Rejects when it does not within 30
   * s, or ends.
   */
  async firstJobRequest(): Promise<void> {
    const hasExited = () => this.#program.exitCode !== null;
    const isDone = await this.waitUntil(() => this.calls(JOB_REQUEST_RPCS).length > 0 || hasExited(), FIRST_REQUEST_MAX_MS);
    if (!isDone) throw new Error(`Expected the program to ask for jobs within ${FIRST_REQUEST_MAX_MS} ms, but it did not`);
    if (hasExited()) throw new Error(`Expected the program to run, but it ended with ${this.#program.exitCode}`);
  }

  /** Waits until the condition holds, for `limitMs` at most. Resolves with whether it holds. */
  async waitUntil(condition: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = performance.now() + limitMs;
    while (!condition() && performance.now() < endMs) await wait(CHECK_INTERVAL_MS);
    return condition();
  }

  async wait(spanMs: number): Promise<void> {
    await wait(spanMs);
  }

  /** Calls of these RPCs in a span of time, in ms since the start of the gateway. */
  calls(rpcs: Rpc | readonly Rpc[], fromMs = 0, toMs?: number): readonly WireCall[] {
    return this.gateway.log.between(typeof rpcs === 'string' ? [rpcs] : rpcs, fromMs, toMs);
  }

  /** Sends SIGTERM to the program and waits for its end, for `limitMs` at most. */
  async stopProgram(limitMs: number): Promise<ProgramExit> {
    const beganMs = performance.now();
    this.#signal('SIGTERM');
    const code = await Promise.race([this.#exitCode, wait(limitMs, undefined, { ref: false })]);
    return { code, tookMs: Math.round(performance.now() - beganMs) };
  }

  /** Kills the program, and starts it anew when the gateway has seen its calls end. Resolves when it asks for jobs. */
  async restartProgram(): Promise<void> {
    this.#signal('SIGKILL');
    await this.#exitCode;
    const asks = (): boolean => this.calls(JOB_REQUEST_RPCS).some(({ end }) => end === undefined);
    await this.waitUntil(() => !asks(), FIRST_REQUEST_MAX_MS);
    [this.#program, this.#exitCode] = this.#start();
    await this.waitUntil(asks, FIRST_REQUEST_MAX_MS);
  }

  /** Stops the program for this time, as a paused virtual machine is. */
  async freezeProgram(spanMs: number): Promise<void> {
    this.#signal('SIGSTOP');
    await wait(spanMs);
    this.#signal('SIGCONT');
  }

  /** Ends the program and the servers. */
  async close(): Promise<void> {
    this.#signal('SIGKILL');
    this.tokens?.close();
    for (const relay of this.relays) relay.close();
    rmSync(this.#folder, { recursive: true, force: true });
    await this.gateway.close();
  }

  /** Signals the whole process group. */
  #signal(name: NodeJS.Signals): void {
    if (this.#program.pid === undefined) return;
    try {
      process.kill(-this.#program.pid, name);
    } catch {
      // The group has ended.
    }
  }
}

/**
 * The environment of the program. The names that do not begin with MILLRACE are those that Zeebe's
 * clients read by themselves.
 */
function environment(scenario: string, addresses: readonly string[], settings: FilledSettings): Record<string, string> {
  const [address = ''] = addresses;
  const { max, leaseMs, pollMs, idleTypes = [], timeoutMs = '' } = settings;
  const [host = '', port = ''] = address.split(':');
  return {
    MILLRACE_CONFORMANCE_ADDRESS: addresses.join(','),
    MILLRACE_CONFORMANCE_SCENARIO: scenario,
    MILLRACE_CONFORMANCE_TYPE: JOB_TYPE,
    MILLRACE_CONFORMANCE_IDLE_TYPES: idleTypes.join(','),
    MILLRACE_CONFORMANCE_MAX: String(max),
    MILLRACE_CONFORMANCE_LEASE_MS: String(leaseMs),
    MILLRACE_CONFORMANCE_POLL_MS: String(pollMs),
    MILLRACE_CONFORMANCE_TIMEOUT_MS: String(timeoutMs),
    ZEEBE_ADDRESS: address,
    ZEEBE_HOST: host,
    ZEEBE_PORT: port,
    ZEEBE_GRPC_ADDRESS: `grpc://${address}`,
    ZEEBE_INSECURE_CONNECTION: 'true',
    CAMUNDA_AUTH_STRATEGY: 'NONE',
    CAMUNDA_SECURE_CONNECTION: 'false',
  };
}

/** Tells Zeebe's clients where the token endpoint is, and where they may keep its tokens. */
function tokenEnvironment(endpoint: TokenEndpoint | undefined, cache: string): Record<string, string> {
  if (!endpoint) return {};
  return {
    MILLRACE_CONFORMANCE_TOKEN_URL: endpoint.url,
    CAMUNDA_AUTH_STRATEGY: 'OAUTH',
    CAMUNDA_OAUTH_URL: endpoint.url,
    ZEEBE_AUTHORIZATION_SERVER_URL: endpoint.url,
    ZEEBE_CLIENT_ID: 'conformance',
    ZEEBE_CLIENT_SECRET: 'conformance',
    ZEEBE_TOKEN_AUDIENCE: 'conformance',
    CAMUNDA_ZEEBE_OAUTH_AUDIENCE: 'conformance',
    CAMUNDA_TOKEN_DISK_CACHE_DISABLE: 'true',
    CAMUNDA_TOKEN_CACHE_DIR: cache,
    ZEEBE_TOKEN_CACHE_DIR: cache,
    ZEEBE_CLIENT_CONFIG_PATH: join(cache, 'credentials'),
  };
}
