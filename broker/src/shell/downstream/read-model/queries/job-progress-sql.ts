/**
 * Maps the fields of two collections of the history to SQL: the progress that handlers have reported for their jobs, and their log lines.
 */

export const REPORTED_JOBS = '(SELECT * FROM job WHERE reported IS NOT NULL)';

import { JOB_LOG_LINES_MAX } from '../collections.ts';

function rowsOf(placeholder: string): { from: string; key: string; tenant: string } {
  return { from: `${placeholder} x LEFT JOIN definition d ON d.key = x.definition`, key: 'x.key', tenant: 'd.tenant' };
}

const place = { processInstanceKey: 'x.instance', tenantId: 'd.tenant' };

export const jobProgressSources = {
  jobProgress: {
    ...rowsOf(REPORTED_JOBS),
    columns: {
      jobKey: 'x.key',
      done: 'x.done',
      of: 'x.total',
      message: 'x.progress_message',
      reportTime: 'x.reported',
      droppedLineCount: `(x.dropped_lines + CASE WHEN x.logged_lines > ${JOB_LOG_LINES_MAX} THEN x.logged_lines - ${JOB_LOG_LINES_MAX} ELSE 0 END)`,
      ...place,
    },
  },
  jobLogs: {
    ...rowsOf('job_log'),
    columns: { lineKey: 'x.key', jobKey: 'x.job', attempt: 'x.attempt', level: 'x.level', message: 'x.message', time: 'x.at', ...place },
  },
};
