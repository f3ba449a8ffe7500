/** Where the progress and the logs of jobs are. `later-columns.ts` fills in the placeholders. */
import { JOB_LOG_LINES_MAX } from '../collections.ts';

function rowsOf(placeholder: string): { from: string; key: string; tenant: string } {
  return { from: `${placeholder} x LEFT JOIN definition d ON d.key = x.definition`, key: 'x.key', tenant: 'd.tenant' };
}

const place = { processInstanceKey: 'x.instance', tenantId: 'd.tenant' };

export const jobProgressSources = {
  jobProgress: {
    ...rowsOf(':reportedJobs'),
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
    ...rowsOf(':jobLog'),
    columns: { lineKey: 'x.key', jobKey: 'x.job', attempt: 'x.attempt', level: 'x.level', message: 'x.message', time: 'x.at', ...place },
  },
};
