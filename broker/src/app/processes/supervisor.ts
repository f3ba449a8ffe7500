/**
 * Runs a broker as several processes. They are the brokers of a cluster on this machine, and share the
 * ports for clients: the system gives each new connection to one that is waiting for it.
 */
import cluster, { type Worker } from 'node:cluster';
import type { Logger } from '../../shell/platform/logger.ts';
import { askToStop, type BrokerFacts, type StartReport } from './process-link.ts';

/** A process that ends is started again, at most so often within this time, in milliseconds. */
const RESTARTS_MAX = 5;
const RESTARTS_WINDOW_MS = 60_000;
/** Pause before a restart, in milliseconds. */
const RESTART_PAUSE_MS = 500;

export class Supervisor {
  readonly #argumentLists: readonly (readonly string[])[];
  readonly #log: Logger;
  readonly #workers = new Map<number, Worker>();
  /** Processes that accept commands. */
  readonly #ready = new Set<Worker>();
  /** Times of the restarts within the window. */
  #restartsMs: readonly number[] = [];
  /** Whether processes that end are started again. */
  #isWatching = false;
  #giveUp: () => void = () => undefined;
  /** Resolves when processes end too often. */
  readonly failed = new Promise<void>((resolve) => {
    this.#giveUp = resolve;
  });

  /** `argumentLists`: the command line of each process. */
  constructor(argumentLists: readonly (readonly string[])[], log: Logger) {
    this.#argumentLists = argumentLists;
    this.#log = log;
    // By default, the supervisor would accept connections and pass them on. A connection on its way to a process that is killed would then
    // stay open for ever, unanswered.
    cluster.schedulingPolicy = cluster.SCHED_NONE;
  }

  /**
   * Resolves when all processes accept commands, with the addresses of each. Rejects as soon as one cannot
   * start; then none is left.
   */
  async start(): Promise<readonly BrokerFacts[]> {
    try {
      const facts = await Promise.all(this.#argumentLists.map((_, number) => this.#start(number)));
      this.#isWatching = true;
      return facts;
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** Stops all processes. Those that do not accept commands yet have nothing to finish. */
  async stop(): Promise<void> {
    this.#isWatching = false;
    await Promise.all(
      [...this.#workers.values()].map((worker) => {
        const ended = endOf(worker);
        if (this.#ready.has(worker)) askToStop(worker);
        else worker.process.kill('SIGKILL');
        return ended;
      }),
    );
  }

  #start(number: number): Promise<BrokerFacts> {
    cluster.setupPrimary({ args: [...(this.#argumentLists[number] ?? [])] });
    const worker = cluster.fork();
    this.#workers.set(number, worker);
    return new Promise((resolve, reject) => {
      worker.once('message', (report: StartReport) => {
        if ('problem' in report) return reject(new Error(report.problem));
        this.#ready.add(worker);
        resolve(report.facts);
      });
      void endOf(worker).then((reason) => {
        this.#workers.delete(number);
        this.#ready.delete(worker);
        reject(new Error(`process ${number} has ended with ${reason} before it was ready`));
        if (this.#isWatching) this.#restart(number, reason);
      });
    });
  }

  #restart(number: number, reason: string): void {
    const nowMs = performance.now();
    this.#restartsMs = [...this.#restartsMs.filter((atMs) => atMs > nowMs - RESTARTS_WINDOW_MS), nowMs];
    if (this.#restartsMs.length > RESTARTS_MAX) {
      this.#log.error({ process: number, reason }, `more than ${RESTARTS_MAX} processes have ended within a minute, so the broker stops`);
      return this.#giveUp();
    }
    this.#log.error({ process: number, reason }, 'a process has ended, and is started again');
    setTimeout(() => {
      if (!this.#isWatching) return;
      this.#start(number).then(
        () => this.#log.info({ process: number }, 'the process accepts commands again'),
        (error: Error) => this.#log.error({ process: number }, error.message),
      );
    }, RESTART_PAUSE_MS);
  }
}

/** Resolves with the reason when a process has ended, or could not be spawned. */
function endOf(worker: Worker): Promise<string> {
  return new Promise((resolve) => {
    worker.once('exit', (code, signal) => resolve(signal ?? `exit code ${code}`));
    // A message to a process that has just died fails too, and its exit follows.
    worker.on('error', (error) => worker.process.pid === undefined && resolve(error.message));
  });
}
