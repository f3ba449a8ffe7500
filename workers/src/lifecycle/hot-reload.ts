/** `bun --hot` loads all modules again in the same process, and ends nothing. The workers of the old code would go on taking jobs. */

interface Loaded {
  /** Identifies the module instance that started the worker. Each reload has a new symbol. */
  readonly load: symbol;
  readonly types: readonly string[];
  readonly drain: () => unknown;
}

const load = Symbol('load');
const WORKERS = Symbol.for('millrace.hot-workers');

/** Under `bun --hot`, drains the workers of earlier loads that have one of these job types. `stop` aborts when this worker has ended. */
export function replaceReloadedWorkers(types: readonly string[], drain: Loaded['drain'], stop: AbortSignal): void {
  if (!process.execArgv.includes('--hot')) return;
  const workers = ((globalThis as { [WORKERS]?: Set<Loaded> })[WORKERS] ??= new Set());
  for (const old of workers) if (old.load !== load && old.types.some((type) => types.includes(type))) old.drain();
  const own = { load, types, drain };
  workers.add(own);
  stop.addEventListener('abort', () => workers.delete(own));
}
