/** The RxJS pipelines of this process that have not finished their drain, so that `drainOnSignal` can wait for them. */
import type { DrainOptions, DrainReport } from './drain.ts';

/** Completes the source of a pipeline and drains its worker. */
export type DrainPipeline = (options: DrainOptions) => Promise<DrainReport>;

interface Registry {
  readonly open: Set<DrainPipeline>;
  /** Calls of {@link drainPipelines} that are under way. */
  draining: number;
}

/** A program may load both the ES module and the CommonJS form of this package. */
const registryKey = Symbol.for('millrace.pipelines');

export function pipelines(): Registry {
  const shared = globalThis as { [registryKey]?: Registry };
  shared[registryKey] ??= { open: new Set(), draining: 0 };
  return shared[registryKey];
}

/** Drains all pipelines, also those that were unsubscribed and still have jobs. */
export async function drainPipelines(options: DrainOptions): Promise<readonly DrainReport[]> {
  const registry = pipelines();
  registry.draining += 1;
  try {
    return await Promise.all([...registry.open].map((drain) => drain(options)));
  } finally {
    registry.draining -= 1;
  }
}
