/** A worker in any language as a program, beside a gateway that always has jobs for it. */

import { type ChildProcess, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

/** Longest wait for the first completed job. Milliseconds. */
const START_MS_MAX = 60_000;
const POLL_MS = 50;
const PAYLOAD_BYTES = 460;

const payload = JSON.stringify({ do: 'complete', fill: 'x'.repeat(PAYLOAD_BYTES - '{"do":"complete","fill":""}'.length) });

/** Resolves after so many milliseconds. */

/** A program that works on jobs. */
export interface RunningClient {
  /** Jobs that it has completed since its start. */
  completed(): Promise<number>;
  /** Processor time of all threads of all its processes so far. Microseconds. */
  cpuMicros(): number;
  /** Memory of all its processes that is in RAM. Bytes. */
  residentBytes(): number;
  /** Ends it, and its gateway. */
  stop(): void;
}

/** What a program gets from its gateway. */
export interface Load {
  /** Jobs that the program may hold. */
  readonly max: number;
  /** Jobs per second, at most. Default: no limit. */
  readonly rate?: number;
}

/** Starts a program of the conformance tests, and resolves when it has completed a job. */
export async function startClient(command: string, { max, rate }: Load): Promise<RunningClient> {
  const flags = rate === undefined ? [payload] : [payload, String(rate)];
  const stub = fork(fileURLToPath(new URL('./stub.ts', import.meta.url)), flags, { execArgv: [] });
  const [address] = (await once(stub, 'message')) as [string];
  const program = startProgram(command, address, max);
  const client: RunningClient = {
    async completed() {
      stub.send('figures');
      const [{ completed }] = (await once(stub, 'message')) as [{ completed: number }];
      return completed;
    },
    cpuMicros: () => cpuMicros(program.pid),
    residentBytes: () => residentBytes(program.pid),
    stop() {
      // A program that has ended has no group any more.
      if (program.exitCode === null) process.kill(-program.pid, 'SIGKILL');
      stub.disconnect();
    },
  };
  const startedMs = performance.now();
  while ((await client.completed()) === 0) {
    if (program.exitCode !== null || performance.now() - startedMs > START_MS_MAX) {
      client.stop();
      throw new Error(`Expected '${command}' to complete a job, but it did not`);
    }
    await wait(POLL_MS);
  }
  return client;
}

/** Starts a program of the conformance tests in a process group of its own, for the job type `work`. */
export function startProgram(
  command: string,
  address: string,
  max: number,
  stdout: 'ignore' | 'pipe' = 'ignore',
): ChildProcess & { readonly pid: number } {
  const [host = '', port = ''] = address.split(':');
  const settings = { ADDRESS: address, TYPE: 'work', MAX: String(max), LEASE_MS: '60000', POLL_MS: '10000', SCENARIO: 'bench' };
  const named = Object.fromEntries(Object.entries(settings).map(([name, value]) => [`MILLRACE_CONFORMANCE_${name}`, value]));
  const theirs = {
    ZEEBE_ADDRESS: address,
    ZEEBE_HOST: host,
    ZEEBE_PORT: port,
    ZEEBE_INSECURE_CONNECTION: 'true',
    CAMUNDA_AUTH_STRATEGY: 'NONE',
  };
  const program = spawn(command, {
    shell: true,
    detached: true,
    stdio: ['ignore', stdout, 'inherit'],
    env: { ...process.env, ...named, ...theirs },
  });
  if (program.pid === undefined) throw new Error(`Expected '${command}' to start, but it did not`);
  return program as ChildProcess & { readonly pid: number };
}

/** Sums a figure over the processes of a group. */
function sumOverGroup(group: number, figure: (pid: string) => number): number {
  let sum = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
      if (Number(fields[2]) === group) sum += figure(pid);
    } catch {
      // The process or one of its threads has ended meanwhile.
    }
  }
  return sum;
}

/** The ticks of `stat` are too long for a client that does a few jobs per second. */
function cpuMicros(group: number): number {
  return sumOverGroup(group, (pid) => {
    const threads = readdirSync(`/proc/${pid}/task`);
    const nanos = threads.map((thread) => Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0]));
    return nanos.reduce((sum, one) => sum + one, 0) / 1_000;
  });
}

function residentBytes(group: number): number {
  return sumOverGroup(group, (pid) => {
    const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    return Number(kilobytes ?? 0) * 1_024;
  });
}
