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

/**
 * What happens to a job, and the name of its queue. `options`: it has an id, a priority and a retention. `logged`: it logs two lines and
 * reports progress. `retried`: it fails once, and waits 50 ms. `read`: its caller reads its state. `children`: one parent awaits all.
 */
export type Life = 'plain' | 'options' | 'logged' | 'retried' | 'read' | 'children';

export interface Notes {
  log(line: string): unknown;
  progress(percent: number): unknown;
}

export interface Lives {
  /** Returns what reads the job's state. */
  add(life: Life, payload: Payload): Promise<() => Promise<string | undefined>>;
  work(life: Life, max: number, handler: (payload: Payload, notes: Notes) => Promise<Payload>): StopWorker;
  /** Runs a parent with a child for each payload. It adds up the `id`s of their results. */
  sumOfChildren(life: Life, payloads: readonly Payload[]): Promise<number>;
}

/** Freshly started servers, with a client. Figures are sums over all servers. */
export interface Queues {
  readonly hasResults: boolean;
  /** Has the data of the servers. */
  readonly folder: string;
  queue(name: string): Queue;
  /** Missing if the product has no logs, progress or children. */
  readonly lives?: Lives;
  /** Processor time so far, in microseconds. */
  readonly cpuMicros: () => number;
  residentBytes(): number;
  stop(): Promise<unknown>;
}
