/** What the benchmark `everyday` needs of a product with job queues. */

/** The input or the result of a job. */
export interface Payload {
  readonly id: number;
  readonly [field: string]: unknown;
}

export interface Added {
  /** Waits for the result of the job. Missing if the product stores none. */
  readonly result?: () => Promise<Payload>;
}

/** Stops a worker, and resolves when the server has its completions. */
export type StopWorker = () => Promise<unknown>;

export interface Queue {
  add(payload: Payload): Promise<Added>;
  /** Adds all in one call. `idOf` gives each job an id that prevents duplicates. */
  addAll(payloads: readonly Payload[], idOf?: (payload: Payload) => string): Promise<unknown>;
  /** Starts a worker for `max` jobs at a time. `isEndless`: a product that keeps finished jobs in memory may drop them. */
  work(max: number, handler: (payload: Payload) => Payload, options?: { readonly isEndless: boolean }): Promise<StopWorker>;
}

/** Freshly started servers, with a client. Figures are sums over all servers. */
export interface Queues {
  readonly hasResults: boolean;
  /** Has the data of the servers. */
  readonly folder: string;
  queue(name: string): Queue;
  /** Processor time so far, in microseconds. */
  readonly cpuMicros: () => number;
  residentBytes(): number;
  stop(): Promise<unknown>;
}
