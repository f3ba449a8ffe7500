/**
 * `millrace worker`: runs a shell command for each job. The command gets the variables on standard
 * input and prints variables to standard output.
 */

import { spawn } from 'node:child_process';
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, type Duration, type Job, MillraceError } from '@millrace/client';
import { failureBackoff, parseJson } from '@millrace/client/internal';
import { decodeText } from '../core/protocol/decode-text.ts';
import { isProblem } from '../core/protocol/problem.ts';
import { printError } from './output.ts';
import { printable } from './terminal.ts';

export interface WorkerSettings {
  readonly type: string;
  /** The command. The shell of the system runs it. */
  readonly handler: string;
  /** Most jobs at a time. */
  readonly max: number;
  readonly lease: Duration;
  readonly signal: AbortSignal;
}

/**
 * Longest output of a command that is kept, bytes. The limit is for standard output and standard
 * error each.
 */
const OUTPUT_BYTES_MAX = 4 * 1024 * 1024;
/** Longest error message of a job, characters. The end of the output is kept. */
const MESSAGE_MAX = 1000;
/** Characters of a wrong output that the error message shows. */
const SHOWN_MAX = 100;
const POLL_TIMEOUT: Duration = '30s';
/** Wait after a failed request for jobs, ms. */
const RETRY_PAUSE_MS = 1000;

/**
 * Runs until the signal aborts. Requests only as many jobs as can run at once, and waits for
 * running commands at the end.
 */
export async function runWorker(client: Client, settings: WorkerSettings): Promise<void> {
  const running = new Set<Promise<void>>();
  while (!settings.signal.aborted) {
    if (running.size >= settings.max) {
      await Promise.race(running);
      continue;
    }
    try {
      const { type, lease, signal, max } = settings;
      const jobs = client.activateJobs(
        { type, worker: 'millrace', lease, max: max - running.size, requestTimeout: POLL_TIMEOUT },
        { signal },
      );
      for await (const job of jobs) {
        const done = work(client, job, settings.handler).finally(() => running.delete(done));
        running.add(done);
      }
    } catch (error) {
      if (settings.signal.aborted) break;
      printError(`cannot get jobs: ${MillraceError.is(error) ? error.message : String(error)}`);
      await wait(RETRY_PAUSE_MS);
    }
  }
  await Promise.all(running);
}

/**
 * Runs the command for a job. Exit code 0 completes the job with the printed variables. Any other
 * code, or an output that is no JSON object, fails it with one retry less.
 */
async function work(client: Client, job: Job, handler: string): Promise<void> {
  try {
    const outcome = resultOf(await runHandler(handler, job));
    if ('problem' in outcome) return await fail(client, job, outcome.problem);
    await client.completeJob({ jobKey: job.key, variables: outcome.variables });
    process.stdout.write(`job ${job.key} completed\n`);
  } catch (error) {
    printError(`job ${job.key}: ${MillraceError.is(error) ? error.message : String(error)}`);
  }
}

async function fail(client: Client, job: Job, message: string): Promise<void> {
  const retries = job.retries - 1;
  const backoff = failureBackoff(retries);
  await client.failJob({ jobKey: job.key, retries, message, backoff });
  printError(
    `job ${job.key} failed, and ${retries > 0 ? `is tried again after ${backoff}` : 'has no retries left'}: ${printable(message)}`,
  );
}

/** Returns the printed variables, or why there are none. No output means no variables. */
function resultOf({ code, output: bytes, errors }: HandlerResult): { readonly variables: object } | { readonly problem: string } {
  if (code !== 0) return { problem: new TextDecoder().decode(errors).trim().slice(-MESSAGE_MAX) || `handler ended with ${code}` };
  const output = decodeText(bytes);
  if (isProblem(output)) return { problem: `the output of the handler ${output.problem}` };
  if (output.trim() === '') return { variables: {} };
  try {
    const variables = parseJson(output);
    if (typeof variables === 'object' && variables !== null && !Array.isArray(variables)) return { variables };
  } catch {
    // Reported below, like all other texts that are not a JSON object.
  }
  return { problem: `the handler printed something that is not a JSON object: ${output.trim().slice(0, SHOWN_MAX)}` };
}

interface HandlerResult {
  readonly code: number;
  readonly output: Uint8Array;
  readonly errors: Uint8Array;
}

function runHandler(handler: string, job: Job): Promise<HandlerResult> {
  return new Promise((resolve, reject) => {
    const environment = {
      MILLRACE_JOB_KEY: job.key,
      MILLRACE_JOB_ID: job.id ?? job.key,
      MILLRACE_JOB_TYPE: job.type,
      MILLRACE_PROCESS_INSTANCE_KEY: job.processInstanceKey,
    };
    const child = spawn(handler, { shell: true, env: { ...process.env, ...environment } });
    const [output, errors] = [collected(child.stdout), collected(child.stderr)];
    child.on('error', reject);
    child.on('close', (code) => resolve({ code: code ?? 1, output: Buffer.concat(output), errors: Buffer.concat(errors) }));
    // A command may end without reading its input.
    child.stdin.on('error', () => undefined);
    child.stdin.end(job.variablesJson);
  });
}

/** Returns a list that fills with the beginning of a stream. */
function collected(stream: NodeJS.ReadableStream): readonly Buffer[] {
  const chunks: Buffer[] = [];
  let size = 0;
  stream.on('data', (chunk: Buffer) => {
    if (size < OUTPUT_BYTES_MAX) chunks.push(chunk);
    size += chunk.length;
  });
  return chunks;
}
