/**
 * Starts a real broker as a child process on free ports, kills it, and starts it again with the
 * same data.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { cpuMicros, residentBytes } from './process-usage.ts';

export const OWN_PROGRAM = fileURLToPath(new URL('../../broker/dist/main.js', import.meta.url));
/** The program of another build, for `npm run bench NAME -- --against COMMIT`. */
export const OTHER_PROGRAM = process.env['OTHER_BUILD'];
/**
 * Longest wait for the line that says it is ready. Milliseconds; generous, since the machine may be
 * busy.
 */
const READY_MS_MAX = 60_000;

/** A running broker. */
export interface BrokerProcess {
  /** host:port of the gateway. */
  readonly gateway: string;
  readonly management: string;
  /** host:port of the REST API; undefined if it has none. */
  readonly rest: string | undefined;
  /** From the spawn to the ready line, milliseconds. */
  readonly startMs: number;
  readonly child: ChildProcess;
  /** SIGKILL; resolves when the process is gone. */
  kill(): Promise<void>;
  /** SIGTERM; resolves with the exit code. */
  stop(): Promise<number | null>;
  /** User and system time of all its threads so far, and of its processes, microseconds; Linux only. */
  cpuMicros(): number;
  /** Memory in use, with that of its processes, bytes; Linux only. */
  residentBytes(): number;
}

/**
 * Starts a broker on a data folder; rejects with what it said when it does not become ready.
 * `nodeFlags` go to node itself. `program`: that of another build; flags that it does not know are left out.
 */
export function startBrokerProcess(
  dataDir: string,
  flags: readonly string[] = [],
  nodeFlags: readonly string[] = [],
  program = OTHER_PROGRAM,
): Promise<BrokerProcess> {
  return startServer(['broker', '--data-dir', dataDir, ...flags], nodeFlags, program);
}

/** Starts a standby. Of its addresses, only `management` is known before its promotion. */
export function startStandbyProcess(flags: readonly string[]): Promise<BrokerProcess> {
  return startServer(['restore', '--follow', ...flags], [], undefined);
}

/** Starts a command of `millrace` that serves, with its flags. */
export async function startServer(
  [command = '', ...flags]: readonly string[],
  nodeFlags: readonly string[],
  program: string | undefined,
  readyMsMax = READY_MS_MAX,
): Promise<BrokerProcess> {
  const ports = ['--port', '0', '--management-port', '0', ...(command === 'proxy' ? [] : ['--internal-port', '0']), '--log-level', 'info'];
  const startedAtMs = performance.now();
  const child = spawn(process.execPath, [...nodeFlags, program ?? OWN_PROGRAM, command, ...known(command, [...ports, ...flags], program)], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  // Kills the broker if this process crashes.
  const killWithUs = (): void => void child.kill('SIGKILL');
  process.once('exit', killWithUs);
  child.once('close', () => process.off('exit', killWithUs));
  const ended = new Promise<number | null>((resolve) => child.on('close', resolve));
  const { gateway, management, rest } = await ready(child, readyMsMax);
  return {
    gateway,
    management,
    rest,
    startMs: performance.now() - startedAtMs,
    child,
    async kill() {
      child.kill('SIGKILL');
      await ended;
    },
    stop() {
      child.kill('SIGTERM');
      return ended;
    },
    cpuMicros: () => cpuMicros(child),
    residentBytes: () => residentBytes(child),
  };
}

/** Whether the broker that is started has this flag. That of an older build may lack it. */
export function hasFlag(flag: string): boolean {
  return known('broker', [flag, ''], OTHER_PROGRAM).length > 0;
}

/** Leaves out the flags that an older build does not have. Each flag has a value. */
function known(command: string, flags: readonly string[], program: string | undefined): readonly string[] {
  if (program === undefined) return flags;
  const help = execFileSync(process.execPath, [program, command, '--help'], { encoding: 'utf8' });
  return flags.filter((_, index) => help.includes(`${flags[index - (index % 2)]} `));
}

type Addresses = Pick<BrokerProcess, 'gateway' | 'management' | 'rest'>;

function ready(child: ChildProcess, readyMsMax: number): Promise<Addresses> {
  return new Promise((resolve, reject) => {
    // Two pipes are read in any order, so their texts are kept apart.
    let output = '';
    let errors = '';
    const fail = (why: string): void => reject(new Error(`Expected a broker that becomes ready, but ${why}: ${output}${errors}`));
    const timer = setTimeout(() => fail(`it did not within ${readyMsMax} ms`), readyMsMax);
    child.on('close', (code) => {
      clearTimeout(timer);
      fail(`it ended with ${code}`);
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      errors += text;
    });
    child.stdout?.setEncoding('utf8').on('data', function read(this: unknown, text: string) {
      output += text;
      const line = output.split('\n').find((one) => /millrace (broker|gateway|proxy|standby) ready/.test(one) && one.endsWith('}'));
      if (line === undefined) return;
      clearTimeout(timer);
      output = '';
      child.stdout?.removeAllListeners('data').resume();
      resolve(JSON.parse(line) as Addresses);
    });
  });
}
