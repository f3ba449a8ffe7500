/** Tells the exporters of alerts which job types have no worker. No record says that: only the gateways know their workers. */
import { isProblem } from '../../core/protocol/problem.ts';
import { ALERTS } from '../../shell/downstream/exporters/exporter-spec.ts';
import type { UnservedJobs } from '../../shell/downstream/exporters/thread-messages.ts';
import type { Refusal } from '../../shell/gateway/service/refusal.ts';
import { parseDurationMs } from '../../shell/platform/duration.ts';
import type { Assembly } from '../assembly.ts';

/** Longest time between two looks, in milliseconds. */
const LOOK_MS_MAX = 10_000;

export function workerAlerts(assembly: Assembly): void {
  const { platform, log } = assembly.environment;
  const { exporters } = assembly.get('exporting');
  const { workerQueries } = assembly.get('gateway').context;
  const threads = exporters
    .status()
    .flatMap(({ name }) => exporters.get(name) ?? [])
    .filter(({ settings: { spec } }) => spec.module === ALERTS && spec.options['on']?.includes('no-worker') !== false);
  if (threads.length === 0) return;
  const waits = threads.map(({ settings: { spec } }) => parseDurationMs(spec.options['noWorkerAfter'] ?? '') || LOOK_MS_MAX);
  const lookMs = Math.min(LOOK_MS_MAX, ...waits);

  /** The list covers the cluster, so only the leader of partition 1 asks. */
  async function unservedTypes(): Promise<readonly UnservedJobs[]> {
    if (!threads.some((thread) => thread.isExporting(1))) return [];
    const list = await workerQueries.listWorkers({ type: '' }, {});
    if (isProblem<Refusal>(list)) throw new Error(list.problem);
    return list.jobTypes.filter(({ isUnserved }) => isUnserved).map(({ type, tenantId, waiting }) => ({ type, tenantId, waiting }));
  }

  let cancel: (() => void) | undefined;
  async function look(): Promise<void> {
    const types = await unservedTypes().catch((error: unknown) => log.warn({ error }, 'the workers cannot be listed for alerts'));
    if (cancel === undefined) return;
    if (types !== undefined) for (const thread of threads) thread.tellUnserved(types);
    plan();
  }
  function plan(): void {
    cancel = platform.timers.schedule(lookMs, () => void look());
  }
  plan();
  assembly.onStop(() => {
    cancel?.();
    cancel = undefined;
  });
}
