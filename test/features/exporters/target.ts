/** What a run against a real target needs: the server, and the ids of the records in it. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** A server that records are exported to. */
export interface Target {
  /** The value of `--exporter` behind the name. */
  readonly exporter: string;
  /** `partition-position` of all records, also of repeated ones. */
  recordIds(): Promise<readonly string[]>;
  /** Further checks of this kind of server, by their names. Each throws if it fails. */
  readonly cases?: Readonly<Record<string, () => Promise<void>>>;
  stop(): Promise<void>;
}

/** Starts a server in a folder of its own. */
export type StartTarget = (folder: string) => Promise<Target>;

/** Time for a server to start, in milliseconds. */
const START_MS_MAX = 300_000;

/** Runs a program until it is killed. Rejects if it cannot be started. */
export async function startProgram(command: string, flags: readonly string[], options: object = {}): Promise<ChildProcess> {
  const child = spawn(command, flags, { stdio: ['ignore', 'pipe', 'pipe'], ...options });
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  child.once('exit', () => process.off('exit', kill));
  await once(child, 'spawn');
  return child;
}

export async function stopProgram(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

/** Runs a program to its end, and returns what it printed. */
export async function runProgram(command: string, flags: readonly string[], options: object = {}): Promise<string> {
  const child = spawn(command, flags, { stdio: ['ignore', 'pipe', 'inherit'], ...options });
  let output = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  const [code] = (await once(child, 'close')) as [number];
  if (code !== 0) throw new Error(`${command} ${flags.join(' ')} ended with code ${code}`);
  return output;
}

/** Repeats a look until it succeeds. */
export async function eventually<T>(look: () => Promise<T>, what: string): Promise<T> {
  const endMs = performance.now() + START_MS_MAX;
  for (;;) {
    try {
      return await look();
    } catch (error) {
      if (performance.now() > endMs) throw new Error(`${what}: ${String(error)}`);
      await sleep(200);
    }
  }
}

/** Returns the first free port of a list; 0 stands for any port. */
export async function freePort(candidates: readonly number[] = [0]): Promise<number> {
  for (const candidate of candidates) {
    const server = createServer();
    const isFree = await new Promise<boolean>((resolve) => {
      server.on('error', () => resolve(false)).listen(candidate, '127.0.0.1', () => resolve(true));
    });
    const address = server.address();
    if (isFree) await new Promise((resolve) => server.close(resolve));
    if (isFree && typeof address === 'object' && address !== null) return address.port;
  }
  throw new Error('Expected a free port, but there is none');
}
