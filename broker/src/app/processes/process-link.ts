/** What a process of `--processes` and its supervisor tell each other. */
import cluster, { type Worker } from 'node:cluster';

/** What the ready line of a broker says. */
export interface BrokerFacts {
  readonly gateway: string;
  readonly rest: string;
  readonly management: string;
  /** Undefined for a gateway. */
  readonly data?: string;
}

/** Who has started a server, and decides when it stops. */
export interface Starter {
  /** The server cannot start. */
  failed(problem: string): void;
  ready(facts: BrokerFacts): void;
  /** Resolves with what says that the server shall stop. */
  stopAsked(): Promise<string>;
  /** The process has nothing more to do. */
  ended(): void;
}

/** From a process, once. */
export type StartReport = { readonly facts: BrokerFacts } | { readonly problem: string };

/** From the supervisor. */
const STOP = 'stop';

/** The supervisor, as its processes see it. */
export const supervisor: Starter = {
  failed: (problem) => report({ problem }),
  ready: (facts) => report({ facts }),
  stopAsked() {
    // Ctrl-C and service managers send their signal to all processes. The supervisor hears it, too.
    for (const name of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(name, () => undefined);
    return new Promise((resolve) => cluster.worker?.once('message', () => resolve(STOP)));
  },
  ended: () => void cluster.worker?.disconnect(),
};

/** Asks a process to stop that accepts commands. */
export function askToStop(worker: Worker): void {
  if (worker.isConnected()) worker.send(STOP);
}

function report(start: StartReport): void {
  cluster.worker?.send(start);
}
