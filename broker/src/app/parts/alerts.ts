/**
 * Polls for job types that have no worker or keep failing, and reports them to the exporters that send alerts. The exporters cannot find
 * this out themselves, because no single record of the log shows it.
 */
import { isProblem } from '../../core/protocol/problem.ts';
import { ALERTS } from '../../shell/downstream/exporters/exporter-spec.ts';
import type { FailingJobs, UnservedJobs } from '../../shell/downstream/exporters/thread-messages.ts';
import type { Refusal } from '../../shell/gateway/service/requests/refusal.ts';
import { parseDurationMs } from '../../shell/platform/duration.ts';
import type { Assembly } from '../assembly.ts';

/** Longest time between two polls, in milliseconds. */
const POLL_MS_MAX = 10_000;

export function workerAlerts(assembly: Assembly): void {
  const { platform, log } = assembly.environment;
  const { exporters } = assembly.get('exporting');
  const { context } = assembly.get('gateway');
  const threads = exporters
    .status()
    .flatMap(({ name }) => exporters.get(name) ?? [])
    .filter(({ settings: { spec } }) => spec.module === ALERTS);
  if (threads.length === 0) return;
  const waits = threads.map(({ settings: { spec } }) => parseDurationMs(spec.options['noWorkerAfter'] ?? '') || POLL_MS_MAX);
  const lookMs = Math.min(POLL_MS_MAX, ...waits);

  /**
   * Whether an exporter on this broker wants this kind of alert. The queries cover the cluster, so only the leader of partition 1 polls.
   */
  const isWanted = (kind: string): boolean =>
    threads.some((thread) => thread.isExporting(1) && thread.settings.spec.options['on']?.includes(kind) !== false);

  async function failingTypes(): Promise<readonly FailingJobs[]> {
    const found = isWanted('failing') ? await context.readModel?.()?.statistics('jobs', {}) : undefined;
    if (isProblem(found)) throw new Error(found.problem);
    return (found?.items ?? []).flatMap(({ type, tenantId, processDefinitionId, failing: retrying = 0, failingError: error }) =>
      error === undefined ? [] : { type, tenantId, processDefinitionId, retrying, error },
    );
  }

  async function unservedTypes(): Promise<readonly UnservedJobs[]> {
    if (!isWanted('no-worker')) return [];
    const list = await context.workerQueries.listWorkers({ type: '' }, {});
    if (isProblem<Refusal>(list)) throw new Error(list.problem);
    return list.jobTypes.filter(({ isUnserved }) => isUnserved).map(({ type, tenantId, waiting }) => ({ type, tenantId, waiting }));
  }

  let cancel: (() => void) | undefined;
  async function look(): Promise<void> {
    const types = await unservedTypes().catch((error: unknown) => log.warn({ error }, 'the workers cannot be listed for alerts'));
    const failing = await failingTypes().catch((error: unknown) => log.warn({ error }, 'the jobs cannot be counted for alerts'));
    if (cancel === undefined) return;
    if (failing !== undefined) for (const thread of threads) thread.reportFailing(failing);
    if (types !== undefined) for (const thread of threads) thread.reportUnserved(types);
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
