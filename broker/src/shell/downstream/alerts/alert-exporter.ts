/**
 * The exporter `webhook`, which posts alerts to a chat: incidents, failed runs, job types without a worker, and so on. It confirms records
 * at once and posts later, so an unreachable URL never keeps the broker from deleting its log.
 */

import { jobTypeOfProcess } from '../../../core/protocol/job-definition.ts';
import { parseDurationMs } from '../../platform/duration.ts';
import { type Platform, systemPlatform } from '../../platform/platform.ts';
import type { ExportedRecord, Exporter, ExporterContext } from '../exporters/exporter.ts';
import type { FailingJobs, UnservedJobs } from '../exporters/thread-messages.ts';
import { AlertPoster } from './alert-poster.ts';
import { AlertQueue } from './alert-queue.ts';

const KINDS = ['incident', 'no-worker', 'schedule', 'failing', 'failed', 'unread'];
/** A job type is reported again after it has not been failing for so long. */
const RECOVERY_MS = 15 * 60_000;
/** It is also reported again when this many times more jobs fail, because a few that fail for hours must not hide an outage. */
const GROWTH = 10;
/** Schedules whose last failure is remembered. Beyond it, one may be reported twice. */
const SCHEDULES_MAX = 10_000;
const TIME_MS = { min: 1_000, max: 24 * 3_600_000 };

export interface AlertExporter extends Exporter {
  /** Gets all job types that have waiting jobs and no worker, every few seconds. */
  unserved(types: readonly UnservedJobs[]): void;
  /** Gets all job types whose jobs keep failing. */
  failing(types: readonly FailingJobs[]): void;
}

type IncidentValue = Readonly<Record<'bpmnProcessId' | 'elementId' | 'errorType' | 'errorMessage' | 'tenantId', string>>;
type RunValue = Readonly<Record<'bpmnProcessId' | 'errorMessage' | 'tenantId', string>>;
interface ScheduleValue {
  readonly scheduleId: string;
  readonly tenantId: string;
  readonly progress: { readonly lastRun: { readonly timeMs: number; readonly state: string; readonly error: string } };
}

export function createExporter(
  { options, log }: ExporterContext,
  platform: Pick<Platform, 'clock' | 'timers'> = systemPlatform,
): AlertExporter {
  const kinds = options['on']?.split(',').map((kind) => kind.trim()) ?? KINDS;
  if (!kinds.every((kind) => KINDS.includes(kind))) throw new Error(`the option on must be a list of ${KINDS.join(', ')}`);
  const afterMs = timeOf('noWorkerAfter', options['noWorkerAfter']);
  const queue = new AlertQueue();
  const poster = new AlertPoster({ url: urlOf(options['url']), everyMs: timeOf('every', options['every']), queue, log, platform });
  const failedRuns = new Map<string, number>();
  const failingTypes = new Map<string, { readonly seenMs: number; readonly reported: number }>();
  let unserved = new Map<string, { readonly sinceMs: number; readonly isReported: boolean }>();
  return {
    async export(batch) {
      for (const record of batch.records()) {
        if (record.recordType !== 'EVENT') continue;
        if (record.valueType === 'INCIDENT' && kinds.includes('incident')) noteIncident(queue, record);
        if (record.valueType === 'RUN' && kinds.includes('failed')) noteFailedRun(queue, record);
        if (record.valueType === 'RUN' && kinds.includes('unread')) noteUnread(queue, record);
        if (record.valueType === 'SCHEDULE' && kinds.includes('schedule')) noteSchedule(queue, record, failedRuns);
      }
      poster.wake();
    },
    unserved(types) {
      if (!kinds.includes('no-worker')) return;
      const [before, nowMs] = [unserved, platform.clock.monotonicMs()];
      unserved = new Map();
      for (const { type, tenantId, waiting } of types) {
        const key = `${tenantId} ${type}`;
        const { sinceMs = nowMs, isReported = false } = before.get(key) ?? {};
        const isDue = nowMs - sinceMs >= afterMs;
        if (isDue && !isReported) queue.add({ kind: 'no-worker', name: type, tenantId, count: waiting });
        unserved.set(key, { sinceMs, isReported: isDue });
      }
      poster.wake();
    },
    failing(types) {
      if (!kinds.includes('failing')) return;
      const nowMs = platform.clock.monotonicMs();
      for (const [key, { seenMs }] of failingTypes) if (nowMs - seenMs > RECOVERY_MS) failingTypes.delete(key);
      for (const { type, tenantId, processDefinitionId, retrying: count, error } of types) {
        const key = JSON.stringify([tenantId, type, processDefinitionId]);
        const before = failingTypes.get(key)?.reported ?? 0;
        const isNews = count >= GROWTH * before;
        if (isNews) queue.add({ kind: 'failing', name: type, tenantId, error, count });
        failingTypes.set(key, { seenMs: nowMs, reported: isNews ? count : before });
      }
      poster.wake();
    },
    close: () => poster.close(),
  };
}

function noteIncident(queue: AlertQueue, { intent, json }: ExportedRecord): void {
  if (intent !== 'CREATED') return;
  const { bpmnProcessId: name, elementId, errorType, errorMessage, tenantId } = (JSON.parse(json) as { value: IncidentValue }).value;
  queue.add({ kind: 'incident', name, tenantId, elementId, error: errorMessage || errorType, count: 1 }, errorType);
}

function noteFailedRun(queue: AlertQueue, { intent, json }: ExportedRecord): void {
  if (intent !== 'FAILED') return;
  const { bpmnProcessId, errorMessage: error, tenantId } = (JSON.parse(json) as { value: RunValue }).value;
  queue.add({ kind: 'failed', name: jobTypeOfProcess(bpmnProcessId), tenantId, error, count: 1 });
}

function noteUnread(queue: AlertQueue, { intent, json }: ExportedRecord): void {
  if (intent !== 'UNREAD') return;
  const { bpmnProcessId, tenantId } = (JSON.parse(json) as { value: RunValue }).value;
  queue.add({ kind: 'unread', name: jobTypeOfProcess(bpmnProcessId), tenantId, count: 1 });
}

/**
 * Queues an alert if a schedule could not start its last run. Every record of the schedule repeats that run, so `failedRuns` deduplicates.
 */
function noteSchedule(queue: AlertQueue, { json }: ExportedRecord, failedRuns: Map<string, number>): void {
  const { scheduleId: name, tenantId, progress } = (JSON.parse(json) as { value: ScheduleValue }).value;
  const [{ state, timeMs, error }, key] = [progress.lastRun, `${tenantId} ${name}`];
  const reportedMs = failedRuns.get(key);
  failedRuns.delete(key);
  if (state !== 'NOT_STARTED') return;
  if (failedRuns.size >= SCHEDULES_MAX) failedRuns.delete(failedRuns.keys().next().value ?? '');
  failedRuns.set(key, timeMs);
  if (reportedMs !== timeMs) queue.add({ kind: 'schedule', name, tenantId, error, count: 1 });
}

function urlOf(text = ''): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol) && url.username + url.password === '') return url.href;
  throw new Error('the option url must be an address that begins with https:// or http://, without a user and a password');
}

function timeOf(option: string, text = '1m'): number {
  const ms = parseDurationMs(text) ?? 0;
  if (ms >= TIME_MS.min && ms <= TIME_MS.max) return ms;
  throw new Error(`the option ${option} must be a time from 1s to 1d, such as 30s or 5m`);
}
