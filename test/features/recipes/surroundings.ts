/** What a recipe runs among: its programs, a broker, a connection that can be cut, and the services that it calls. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { startBrokerProcess } from '../../support/broker-process.ts';

const FOLDER = process.env['RECIPES_FOLDER'] ?? '';
/** Settings of this machine that would lead a recipe elsewhere, or tell it that it is tested. */
const FOREIGN_VARIABLE = /^((MILLRACE|ZEEBE|CAMUNDA|OTEL)_.*|NODE_ENV|\w+_proxy)$/i;

export interface Program {
  /** Resolves with the URL in its output, which follows `words`. */
  url(words: string): Promise<string>;
  terminate(): void;
  /** Its exit code, or the signal that has ended it. */
  readonly ended: Promise<number | string>;
}

/** Starts a program in the folder of an installed example. It is killed with its children when the test ends. */
export function start(example: string, command: string, env: Readonly<Record<string, string>>): Program {
  const inherited = Object.entries(process.env).filter(([name]) => !FOREIGN_VARIABLE.test(name));
  const path = [join(FOLDER, 'venv', 'bin'), join(FOLDER, 'node_modules', '.bin'), process.env['PATH']].join(delimiter);
  const [file = '', ...args] = command.split(' ');
  const child = spawn(file, args, {
    cwd: join(FOLDER, example),
    env: { ...Object.fromEntries(inherited), PATH: path, NO_COLOR: '1', ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (output += text.toString()));
  let isRunning = true;
  const ended = once(child, 'close').then(([code, signal]) => {
    isRunning = false;
    return (code ?? signal) as number | string;
  });
  onTestFailed(() => console.error(`${command}\n${output}`));
  onTestFinished(async () => {
    if (isRunning && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    await ended;
  });
  return {
    ended,
    terminate: () => void child.kill('SIGTERM'),
    async url(words) {
      const pattern = new RegExp(`${words}\\s*(http://127\\.0\\.0\\.1:\\d+)\\D`);
      await expect.poll(() => pattern.test(output) || !isRunning).toBe(true);
      expect(output).toMatch(pattern);
      return pattern.exec(output)?.[1] ?? '';
    },
  };
}

export async function startBroker(): Promise<{ readonly address: string; stop(): Promise<void> }> {
  const dataDir = mkdtempSync(join(tmpdir(), 'millrace-recipe-'));
  const broker = await startBrokerProcess(dataDir, ['--rest-port', '0']);
  return { address: broker.gateway, stop: () => broker.kill().then(() => rmSync(dataDir, { recursive: true, force: true })) };
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Forwards connections to an address while it is open. It begins closed. */
export async function startGate(target: string): Promise<{ readonly address: string; open(): void; close(): void }> {
  const [host = '', port] = target.split(':');
  const sockets = new Set<Socket>();
  let isOpen = false;
  const server = createServer((caller) => {
    if (!isOpen) return void caller.destroy();
    const pair = [caller, connect(Number(port), host)] as const;
    pair[0].pipe(pair[1]).pipe(pair[0]);
    const end = (): void => pair.forEach((socket) => sockets.delete(socket.destroy()));
    for (const socket of pair) sockets.add(socket.on('error', end).on('close', end));
  });
  const close = (): void => {
    isOpen = false;
    for (const socket of sockets) socket.destroy();
  };
  return { address: await listen(server), open: () => void (isOpen = true), close };
}

/** Answers each JSON body with what `answer` makes of it. Resolves with its URL. */
export async function startService<Body>(answer: (body: Body) => object | Promise<object>): Promise<string> {
  const server = createHttpServer((request, response) => {
    void json(request)
      .then((body) => answer(body as Body))
      .then((result) => response.setHeader('content-type', 'application/json').end(JSON.stringify(result)));
  });
  return `http://${await listen(server)}`;
}
