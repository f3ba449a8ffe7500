/** The one shutdown of a process, which all calls of `drainOnSignal` share. Nothing ends the process before the last drain has ended. */
import type { DrainOptions, DrainReport } from './drain.ts';
import { drainPipelines } from './pipelines.ts';

interface Worker {
  drain(options: DrainOptions): Promise<DrainReport>;
}

/** A call of `drainOnSignal` that has got its signal. */
interface Call {
  readonly workers: readonly Worker[];
  /** The deadline is in milliseconds. */
  readonly drainOptions: { readonly deadline?: number };
  readonly onDrained: ((reports: readonly DrainReport[]) => unknown) | undefined;
  /** Called after the drain. Returns the signal listeners that `passOn` has held back. If there are any, they replace `process.exit`. */
  release(): readonly (() => void)[];
}

interface JoinedCall extends Call {
  readonly drained: Promise<readonly DrainReport[]>;
}

interface Registry {
  readonly workers: Set<Worker>;
  /** The calls that have joined the shutdown for the current signal. */
  readonly calls: JoinedCall[];
}

/** A program may load both the ES module and the CommonJS form of this package. */
const registryKey = Symbol.for('millrace.shutdownHooks');

function registry(): Registry {
  const shared = globalThis as { [registryKey]?: Registry };
  return (shared[registryKey] ??= { workers: new Set(), calls: [] });
}

/** The workers of the process that have not finished their drain. */
export function openWorkers(): Set<Worker> {
  return registry().workers;
}

export function joinShutdown(call: Call): void {
  const { calls } = registry();
  const drained = Promise.all(call.workers.map((worker) => worker.drain(call.drainOptions)));
  // Node calls all listeners of a signal synchronously, so every call has joined before this microtask runs.
  if (calls.push({ ...call, drained }) === 1) void Promise.resolve().then(() => shutDown(calls.splice(0)));
}

async function shutDown(calls: readonly JoinedCall[]): Promise<void> {
  const endsProcess = calls.some(({ onDrained }) => !onDrained);
  const deadlines = calls.flatMap(({ drainOptions }) => drainOptions.deadline ?? []);
  const options = deadlines.length === 0 ? {} : { deadline: Math.max(...deadlines) };
  const [ofCalls, ofPipelines, ofAll] = await Promise.all([
    Promise.all(calls.map(({ drained }) => drained)),
    drainPipelines(options),
    Promise.all(endsProcess ? [...openWorkers()].map((worker) => worker.drain(options)) : []),
  ]);
  const listeners = calls.flatMap((call) => call.release());
  const hooks = calls.map(({ onDrained }, index) => onDrained?.([...(ofCalls[index] ?? []), ...ofPipelines]));
  if (endsProcess) await Promise.all(hooks);
  for (const listener of listeners) listener();
  const isClean = [...ofCalls.flat(), ...ofPipelines, ...ofAll].every(({ left }) => left.length === 0);
  if (endsProcess && listeners.length === 0) process.exit(isClean ? 0 : 1);
}
