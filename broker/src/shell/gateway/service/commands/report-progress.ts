/** The command of millrace.v1.Progress. It cuts what is too long: a refusal would lose all of a report. */

import { withoutCredentials } from '@millrace/proto/redaction';
import { LogLevel, type LogLine, ReportProgressRequest, ReportProgressResponse } from '@millrace/proto/v1/progress';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { status } from '../../../../core/protocol/status.ts';
import { jobProgress, NUMBERED_LINES_LEVEL } from '../../../../core/protocol/values/job-progress.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import { refuse } from '../requests/refusal.ts';
import { NO_TOKEN } from './attempt-commands.ts';

/** Most lines of one report. */
const LINES_MAX = 100;
/** Longest line and longest message of the progress, in UTF-16 units. */
const TEXT_LENGTH_MAX = 1_000;

export const reportProgress: CommandRpc<ReportProgressRequest, ReportProgressResponse> = {
  name: 'ReportProgress',
  operation: operations.reportProgress,
  codec: commandCodec(ReportProgressRequest, ReportProgressResponse),
  keyOf: ({ jobKey }) => jobKey,
  prepare({ jobKey, leaseToken, progress, lines, droppedLines, offset = -1 }, { cluster }) {
    if (leaseToken === '') return NO_TOKEN;
    const [done, total] = [Number(progress?.done ?? 0), Number(progress?.total ?? 0)];
    if (![done, total].every((count) => Number.isSafeInteger(count) && count >= 0))
      return refuse(status.INVALID_ARGUMENT, `the progress is ${progress?.done} of ${progress?.total}: send numbers from 0 to 2^53 - 1`);
    const kept = lines.slice(-LINES_MAX).map(keptLine);
    const value = jobProgress.codec.complete({
      leaseToken,
      hasProgress: progress !== undefined,
      done,
      total,
      message: keptText(progress?.message ?? ''),
      lines: kept,
      droppedLines: droppedLines + lines.length - kept.length,
      offset: (cluster.upgrade?.level ?? 0) < NUMBERED_LINES_LEVEL ? -1 : offset,
    });
    return { valueType: 'JOB_PROGRESS', intent: 'REPORT', key: counterOfKey(jobKey), value };
  },
  respond: () => ({}),
};

function keptLine({ level, message, ageMs = 0n }: LogLine) {
  return { level: levelOf(level), message: keptText(message), ageMs: Math.min(Math.max(0, Number(ageMs)), Number.MAX_SAFE_INTEGER) };
}

function levelOf(level: LogLevel): 'INFO' | 'WARN' | 'ERROR' {
  if (level === LogLevel.LOG_LEVEL_ERROR) return 'ERROR';
  return level === LogLevel.LOG_LEVEL_WARN ? 'WARN' : 'INFO';
}

function keptText(given: string): string {
  const text = withoutCredentials(given);
  return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}...` : text;
}
