/**
 * Clients that race for the same instances and messages. What they ask for and are told is written down,
 * and a program in Go says whether the answers fit one order of the commands; see histories/.
 */
import { spawn, spawnSync } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { type Client, MillraceError } from '@millrace/client';
import type { Result, Workload } from './load.ts';
import { outcomeOf } from './outcome.ts';

const CLIENTS = 12;
/** Clients choose among so many keys. The oldest one is replaced after some commands. */
const KEYS = 4;
const COMMANDS_OF_KEY = 10;
const DEADLINE = '3s';
const PAUSE_MS = 20;
const program = fileURLToPath(new URL('histories', import.meta.url));

/** A command, as `histories/model.go` reads it. */
interface Command {
  readonly key: string;
  readonly client: number;
  readonly kind: 'create' | 'complete' | 'cancel' | 'publish';
  readonly result: 'done' | 'refused' | 'unknown';
  readonly instance?: string;
  readonly calledUs: number;
  readonly answeredUs: number;
}

/** What the clients know of an instance. */
interface Known {
  instanceKey?: string;
  jobKey?: string;
}

/** Whether the program that checks histories can run here. */
export function hasGo(): boolean {
  return spawnSync('go', ['version']).status === 0;
}

export class History implements Workload {
  readonly isOver = false;
  readonly #client: Client;
  readonly #commands: Command[] = [];
  readonly #known = new Map<string, Known>();
  readonly #end = new AbortController();
  #running: readonly Promise<void>[] = [];
  #newestSentMs = 0;
  #lastAnswerMs = performance.now();
  #longestPauseMs = 0;

  private constructor(client: Client) {
    this.#client = client;
  }

  static async start(client: Client): Promise<History> {
    await client.deploy(new URL('../models/service-task.bpmn', import.meta.url));
    // A repeated command would hide the answer to the first one.
    const history = new History(client.with({ deadline: DEADLINE, retry: false }));
    history.#running = [...Array.from({ length: CLIENTS }, (_, number) => history.#race(number)), history.#findJobs()];
    return history;
  }

  worksSince(timeMs: number): boolean {
    return this.#newestSentMs > timeMs;
  }

  /** Nobody completes the jobs that are found. */
  idleSources(): readonly string[] {
    return [];
  }

  abort(): void {
    this.#end.abort();
  }

  async end(): Promise<Result> {
    this.#end.abort();
    await Promise.all(this.#running);
    const acknowledged = this.#commands.filter(({ result }) => result !== 'unknown').length;
    return { acknowledged, lost: await this.#check(), doubled: [], longestPauseMs: Math.round(this.#longestPauseMs) };
  }

  async #race(client: number): Promise<void> {
    while (!this.#end.signal.aborted) {
      const newest = Math.floor(this.#commands.length / COMMANDS_OF_KEY);
      const key = `key-${Math.max(0, newest - Math.floor(Math.random() * KEYS))}`;
      const { instanceKey, jobKey } = this.#known.get(key) ?? {};
      const choice = Math.random();
      if (choice < 0.2) await this.#command(client, `message-${key}`, 'publish', () => this.#publish(key));
      else if (choice < 0.4 && jobKey !== undefined)
        await this.#command(client, key, 'complete', () => this.#client.completeJob({ jobKey }));
      else if (choice < 0.5 && instanceKey !== undefined)
        await this.#command(client, key, 'cancel', () => this.#client.cancelInstance({ processInstanceKey: instanceKey }));
      else await this.#command(client, key, 'create', () => this.#create(key));
    }
  }

  #publish(key: string): Promise<unknown> {
    return this.#client.publishMessage({ name: 'raced', correlationKey: key, messageId: key, timeToLive: '30d' });
  }

  async #create(key: string): Promise<string> {
    const request = { processId: 'service-task', requestId: key, variables: { key } };
    const { processInstanceKey } = await this.#client.createInstance(request);
    this.#known.set(key, { ...this.#known.get(key), instanceKey: processInstanceKey });
    return processInstanceKey;
  }

  /** Carries a command out, and writes it down unless it certainly did not reach the log. */
  async #command(client: number, key: string, kind: Command['kind'], call: () => Promise<unknown>): Promise<void> {
    const calledMs = performance.now();
    let instance: unknown;
    let result: Command['result'] = 'done';
    try {
      instance = await call();
    } catch (error) {
      if (!MillraceError.is(error)) throw error;
      const isRefused = error.code === 'NOT_FOUND' || error.code === 'ALREADY_EXISTS';
      const outcome = isRefused ? 'acknowledged' : await outcomeOf(() => Promise.reject(error));
      if (outcome === 'refused') return pause(PAUSE_MS);
      result = isRefused ? 'refused' : 'unknown';
    }
    const answeredMs = performance.now();
    if (result !== 'unknown') this.#answered(calledMs, answeredMs);
    const times = { calledUs: Math.floor(calledMs * 1_000), answeredUs: Math.ceil(answeredMs * 1_000) };
    this.#commands.push({ key, client, kind, result, ...(typeof instance === 'string' ? { instance } : {}), ...times });
  }

  #answered(sentMs: number, nowMs: number): void {
    this.#longestPauseMs = Math.max(this.#longestPauseMs, nowMs - this.#lastAnswerMs);
    this.#lastAnswerMs = nowMs;
    this.#newestSentMs = Math.max(this.#newestSentMs, sentMs);
  }

  /** Learns the keys of jobs. Nobody completes a job here. */
  async #findJobs(): Promise<void> {
    while (!this.#end.signal.aborted) {
      await outcomeOf(async () => {
        const request = { type: 'work', lease: '1h', max: 100, requestTimeout: '-1ms' } as const;
        for await (const job of this.#client.activateJobs<{ readonly key: string }>(request))
          this.#known.set(job.variables.key, { ...this.#known.get(job.variables.key), jobKey: job.key });
      });
      await pause(PAUSE_MS);
    }
  }

  /** Returns the keys whose answers fit no order. First the program finds planted mistakes. */
  async #check(): Promise<string[]> {
    const tested = await runGo(['test', './...'], '');
    if (tested.code !== 0) throw new Error(`Expected a checker that finds planted mistakes, but: ${tested.output}`);
    const { code, output } = await runGo(['run', '.'], this.#commands.map((command) => JSON.stringify(command)).join('\n'));
    const lines = output.trim().split('\n');
    if (code !== 0 && lines.length < 2) throw new Error(`Expected a result of the checker, but: ${output}`);
    return lines.slice(0, -1);
  }
}

function runGo(words: readonly string[], input: string): Promise<{ readonly code: number | null; readonly output: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn('go', words, { cwd: program });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.on('error', reject).on('close', (code) => resolve({ code, output }));
    child.stdin.end(input);
  });
}
