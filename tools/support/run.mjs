/** Runs other programs for the tools, one at a time, and measures their time. */
import { spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The top of the repository, without a slash at the end. */
export const root = fileURLToPath(new URL('../..', import.meta.url)).replace(/[\\/]$/, '');

/** The folder for tools and builds that all clones of a user share. It can be deleted at any time when no script runs. */
export const sharedCache = process.env.MILLRACE_CACHE || join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'millrace');

/**
 * Whether npm builds this clone in its cache, to install it from a git URL. A pattern of `workspaces` in package.json matches
 * the same place, and keeps npm from installing `tools/dependencies` there.
 */
export const isInstallation = /[\\/]_cacache[\\/]tmp[\\/]/.test(root);

/** Prints a line about the set-up. npm hides the output of an installation, so the line also goes straight to the terminal. */
export function tell(line) {
  console.log(line);
  if (!isInstallation) return;
  try {
    appendFileSync('/dev/tty', `\r\x1b[Kmillrace: ${line}\n`, { flag: 'r+' });
  } catch {
    // There is none.
  }
}

/** How often a silent program is reported as still running, in milliseconds. */
const PROGRESS_INTERVAL_MS = 10_000;

/** Milliseconds as people read them: "0.4 s", "12 s", "2 min 5 s". */
export function inWords(durationMs) {
  const seconds = durationMs / 1000;
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  if (seconds < 60) return `${Math.round(seconds)} s`;
  const whole = Math.round(seconds);
  return `${Math.floor(whole / 60)} min ${whole % 60} s`;
}

/** Signals that end this script. */
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];

/**
 * Lets this script end by a signal only after the program that it runs has ended, too. Otherwise that one goes on
 * alone, and the next start of the script meets what it is still changing.
 * @param {(signal: NodeJS.Signals) => void} stop ends the program
 * @returns {() => void} ends the wait; call it when the program has ended
 */
function endTogether(stop) {
  let stoppedBy;
  const onSignal = (signal) => {
    stoppedBy = signal;
    stop(signal);
  };
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  return () => {
    for (const signal of STOP_SIGNALS) process.off(signal, onSignal);
    if (stoppedBy !== undefined) process.kill(process.pid, stoppedBy);
  };
}

/**
 * Runs a program and never rejects.
 * @param {string[]} command the program and its arguments; 'node' and 'npm' mean those that run
 * this script
 * @param {{ env?: Record<string, string>, show?: boolean, echo?: boolean, cwd?: string, limitMs?: number, isKilled?: boolean }}
 * [options] show: prints the output instead of returning it; echo: prints it and returns it; cwd: the top of the repository by
 * default; limitMs: after that the program and all that it started are killed; isKilled: the same when this script is stopped.
 * Otherwise the program gets the signal
 * @returns {Promise<{ code: number, output: string, durationMs: number }>} code 127 when the
 * program cannot be started, 124 when it was killed for its time
 */
export function run(command, options = {}) {
  const startedAtMs = Date.now();
  const [file, args] = resolveProgram(command);
  const stdio = options.show ? ['ignore', 'inherit', 'inherit'] : ['ignore', 'pipe', 'pipe'];
  return new Promise((resolve) => {
    // Such a program has a process group of its own, which can be killed as a whole.
    const detached = options.limitMs !== undefined || options.isKilled === true;
    const child = spawn(file, args, { cwd: options.cwd ?? root, stdio, detached, env: { ...process.env, ...options.env } });
    const killAll = () => child.pid !== undefined && process.kill(-child.pid, 'SIGKILL');
    const ended = endTogether((signal) => {
      if (options.isKilled) killAll();
      // Ctrl-C reaches both, unless the program has a group of its own.
      else if (signal !== 'SIGINT' || detached) child.kill(signal);
    });
    let output = '';
    let isOutOfTime = false;
    const timer =
      options.limitMs !== undefined &&
      setTimeout(() => {
        isOutOfTime = true;
        killAll();
      }, options.limitMs);
    for (const [from, to] of [
      [child.stdout, process.stdout],
      [child.stderr, process.stderr],
    ]) {
      from?.on('data', (chunk) => {
        output += chunk;
        if (options.echo) to.write(chunk);
      });
    }
    const end = (code) => {
      if (timer) clearTimeout(timer);
      ended();
      resolve({ code: isOutOfTime ? 124 : code, output, durationMs: Date.now() - startedAtMs });
    };
    child.on('error', (error) => {
      output += String(error);
      if (options.show) console.error(String(error));
      end(127);
    });
    child.on('close', (code, signal) => end(code ?? (signal === 'SIGINT' ? 130 : 1)));
  });
}

/**
 * Runs one step of the set-up. It prints the title, the time, and the output of a failure. When this script is stopped,
 * the step is killed: it can be done again, and npm would need half a minute to end.
 * @param {string} title what the step does
 * @param {string[]} command see {@link run}
 * @param {{ cwd?: string, env?: Record<string, string> }} [options] see {@link run}
 * @returns {Promise<boolean>} whether it succeeded
 */
export async function runStep(title, command, { cwd = root, env } = {}) {
  tell(`- ${title} ...`);
  const startedAtMs = Date.now();
  const timer = setInterval(() => tell(`  still ${title}, ${inWords(Date.now() - startedAtMs)}`), PROGRESS_INTERVAL_MS);
  const { code, output, durationMs } = await run(command, { cwd, env, isKilled: true });
  clearInterval(timer);
  if (code !== 0) {
    process.stderr.write(`${output.trimEnd()}\n`);
    console.error(`  failed after ${inWords(durationMs)}: ${command.join(' ')}`);
    return false;
  }
  tell(`  done in ${inWords(durationMs)}`);
  return true;
}

function resolveProgram([file, ...args]) {
  if (file === 'node') return [process.execPath, args];
  const npm = process.env.npm_execpath;
  if (file === 'npm' && npm?.endsWith('.js')) return [process.execPath, [npm, ...args]];
  return [file, args];
}
