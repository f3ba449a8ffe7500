/** Converts the progress and the log lines of a job, for a call and for the job stream. */
import type { Outcome } from '@millrace/proto/v1/job_stream';
import type { ReportProgressRequest as WireRequest } from '@millrace/proto/v1/progress';
import type { Api } from '../api/gen/api.ts';
import { CALLS } from '../api/gen/calls.ts';
import { messageToWire } from '../api/messages.ts';
import { invalidArgument } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import type { ReportProgressRequest } from './job-commands.ts';

const LEVELS = { INFO: 'info', WARN: 'warn', ERROR: 'error' } as const;

export async function reportProgress(api: Api, request: ReportProgressRequest, options?: CallOptions): Promise<void> {
  await api.reportProgress(reportOf(request), options);
}

export function progressOutcome(request: ReportProgressRequest): Outcome {
  const report = messageToWire(CALLS.reportProgress.request, reportOf(request), '') as unknown as WireRequest;
  return { jobKey: report.jobKey, leaseToken: report.leaseToken, reportProgress: report };
}

function reportOf({ jobKey, leaseToken, progress, lines = [], droppedLines = 0, offset }: ReportProgressRequest) {
  const { done = 0, of = 0, message = '' } = progress ?? {};
  if (![done, of, droppedLines].every((count) => Number.isSafeInteger(count) && count >= 0))
    throw invalidArgument(`Expected whole numbers from 0, but the progress is ${done} of ${of}, with ${droppedLines} dropped lines`);
  return {
    jobKey,
    leaseToken,
    progress: progress && { done, total: of, message },
    lines: lines.map(({ level, message, ageMs }) => ({ level: LEVELS[level] ?? 'info', message, age: ageMs })),
    droppedLines: Math.min(droppedLines, 2 ** 32 - 1),
    offset,
  };
}
