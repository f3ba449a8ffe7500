/**
 * A small copy of the repository with the real scripts. Its compiler and test runner only write
 * down that they were called.
 */
import { spawn } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { top } from './source-file.ts';

const compiler = `
const { appendFileSync, existsSync, mkdirSync } = require('node:fs');
if (existsSync('slow')) {
  process.on('SIGTERM', () => {});
  appendFileSync('compiler.pid', String(process.pid));
  setInterval(() => {}, 1_000);
  return;
}
if (existsSync('broken')) { console.log('error TS1: it is broken'); process.exit(2); }
for (const folder of ['proto', 'packages/bpmn', 'broker', 'clients/typescript', 'workers', 'packages/agent', 'packages/codec', 'packages/outbox', 'packages/webhook', 'packages/nestjs', 'packages/conformance', 'packages/http-tasks', 'packages/mcp']) mkdirSync(folder + '/dist', { recursive: true });
appendFileSync('calls.txt', 'compile ');
`;
const generator = `
const { appendFileSync, mkdirSync } = require('node:fs');
mkdirSync('src/gen', { recursive: true });
appendFileSync('../calls.txt', 'generate ');
`;
const bundler = `
const { appendFileSync, mkdirSync, writeFileSync } = require('node:fs');
mkdirSync('broker/page', { recursive: true });
writeFileSync('broker/page/index.html', '');
appendFileSync('calls.txt', 'bundle ');
`;
const startBundler = `
import { mkdirSync, writeFileSync } from 'node:fs';
const write = ({ dir }) => {
  mkdirSync(dir, { recursive: true });
  writeFileSync(dir + '/program.js', '');
};
export const rolldown = () => ({ write, close() {} });
`;
const runner = `
import { mkdirSync, writeFileSync } from 'node:fs';
mkdirSync('.cache', { recursive: true });
if (process.env.COUNTS) writeFileSync('.cache/test-counts.json', process.env.COUNTS);
console.log('the runner was asked for ' + process.argv.slice(5).join(' '));
process.exit(Number(process.env.CODE ?? 0));
`;
/** Ends with 3 at the first SIGTERM, with 4 when a second one arrives before. */
const example = `
let terms = 0;
process.on('SIGTERM', () => { if (++terms === 2) process.exit(4); setTimeout(() => process.exit(3), 2_000); });
console.log('example ' + process.argv.slice(2).join(' '));
if (process.argv.includes('--once')) process.exit(0);
setInterval(() => {}, 1000);
`;

const workspaces = ['proto', 'rolldown', 'typescript', 'vite', 'vitest'];
const files: Readonly<Record<string, string>> = {
  'package.json': JSON.stringify({ name: 'fake', private: true, workspaces }),
  'package-lock.json': JSON.stringify({
    name: 'fake',
    lockfileVersion: 3,
    requires: true,
    packages: {
      '': { name: 'fake', workspaces },
      ...Object.fromEntries(workspaces.map((name) => [name, { name: packageName(name), version: '1.0.0' }])),
      ...Object.fromEntries(workspaces.map((name) => [`node_modules/${packageName(name)}`, { resolved: name, link: true }])),
    },
  }),
  'proto/package.json': JSON.stringify({ name: '@millrace/proto', version: '1.0.0', scripts: { generate: 'node generate.cjs' } }),
  'proto/generate.cjs': generator,
  'proto/a.proto': '// One message.',
  'proto/src/a.ts': '// One line.',
  'rolldown/package.json': JSON.stringify({ name: 'rolldown', version: '1.0.0', exports: './index.mjs' }),
  'rolldown/index.mjs': startBundler,
  'typescript/package.json': JSON.stringify({ name: '@typescript/native', version: '1.0.0' }),
  'typescript/bin/tsc': compiler,
  'vite/package.json': JSON.stringify({ name: 'vite', version: '1.0.0' }),
  'vite/bin/vite.js': bundler,
  'packages/page/src/main.tsx': '// One line.',
  'vitest/package.json': JSON.stringify({ name: 'vitest', version: '1.0.0' }),
  'vitest/vitest.mjs': runner,
  'examples/start.mjs': example,
  'tools/build/shipped-files.mjs': 'export const ship = () => true;',
};

function packageName(folder: string): string {
  return { proto: '@millrace/proto', typescript: '@typescript/native' }[folder] ?? folder;
}

/** How a script ended, and what it said on both outputs. */
export interface Ending {
  readonly code: number | null;
  readonly output: string;
}

/** A fake clone; `close` removes it. */
export interface FakeClone {
  /**
   * Runs a script of the repository in the clone; `onOutput` sees all output so far and may signal
   * the script.
   */
  run(
    args: readonly string[],
    options?: { env?: Readonly<Record<string, string>>; onOutput?: (output: string, kill: (signal: NodeJS.Signals) => void) => void },
  ): Promise<Ending>;
  put(path: string, text: string): void;
  remove(path: string): void;
  has(path: string): boolean;
  read(path: string): string;
  /** Returns the calls of compiler, generator and bundler since the last time, oldest first. */
  takeCalls(): string;
  close(): void;
}

/** Makes a fake clone in a temporary folder. */
export function openFakeClone(): FakeClone {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-clone-'));
  for (const name of ['build', 'check', 'commands', 'support', 'tests'])
    cpSync(join(top, 'tools', name), join(folder, 'tools', name), { recursive: true });
  const clone: FakeClone = {
    run: (args, options = {}) => runIn(folder, args, options),
    put(path, text) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    },
    remove: (path) => rmSync(join(folder, path), { recursive: true, force: true }),
    has: (path) => existsSync(join(folder, path)),
    read: (path) => readFileSync(join(folder, path), 'utf8'),
    takeCalls() {
      const calls = clone.has('calls.txt') ? readFileSync(join(folder, 'calls.txt'), 'utf8').trim() : '';
      clone.remove('calls.txt');
      return calls;
    },
    close: () => rmSync(folder, { recursive: true, force: true }),
  };
  for (const [path, text] of Object.entries(files)) clone.put(path, text);
  return clone;
}

function runIn(folder: string, args: readonly string[], options: NonNullable<Parameters<FakeClone['run']>[1]>): Promise<Ending> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, {
      cwd: folder,
      env: { ...process.env, ...options.env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    const hear = (chunk: Buffer): void => {
      output += chunk.toString();
      options.onOutput?.(output, (signal) => child.kill(signal));
    };
    child.stdout.on('data', hear);
    child.stderr.on('data', hear);
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, output }));
  });
}
