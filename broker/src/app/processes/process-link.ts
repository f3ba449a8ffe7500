/** The messages between the supervisor of `--processes` and the broker processes that it has forked. */
import cluster, { type Worker } from 'node:cluster';

/** The addresses and the data folder that a server reports when it is ready. */
export interface BrokerFacts {
  readonly gateway: string;
  readonly rest: string;
  readonly management: string;
  /** Undefined for a gateway. */
  readonly data?: string;
}

/** The party that has started a server and decides when it stops: the supervisor, or the terminal. */
export interface Starter {
  /** The server cannot start. */
  failed(problem: string): void;
  ready(facts: BrokerFacts): void;
  /** Resolves when the server must stop, with the cause, such as the name of a signal. */
  stopAsked(): Promise<string>;
  /** The process has nothing more to do. */
  ended(): void;
}

/** The one message that a process sends to the supervisor: it is ready, or it cannot start. */
export type StartReport = { readonly facts: BrokerFacts } | { readonly problem: string };

/** The only message that the supervisor sends. */
const STOP = 'stop';

/** The supervisor, as its processes see it. */
export const supervisor: Starter = {
  failed: (problem) => report({ problem }),
  ready: (facts) => report({ facts }),
  stopAsked() {
    // Ctrl-C and service managers signal all processes. Ignore that here: the supervisor gets the signal too, and sends the stop.
    for (const name of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(name, () => undefined);
    return new Promise((resolve) => cluster.worker?.once('message', () => resolve(STOP)));
  },
  ended: () => void cluster.worker?.disconnect(),
};

/** Asks a process that has reported ready to stop. */
export function askToStop(worker: Worker): void {
  if (worker.isConnected()) worker.send(STOP);
}

function report(start: StartReport): void {
  cluster.worker?.send(start);
}
