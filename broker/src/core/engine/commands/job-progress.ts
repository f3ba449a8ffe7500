/**
 * Processor of JOB_PROGRESS: records the progress and the log lines that a worker reports, for the history database. It accepts only the
 * job's present attempt, and skips lines that it has had before. A report passes even while the instance is suspended.
 */
import { wireKey } from '../../protocol/key.ts';
import { rejection } from '../../protocol/record.ts';
import { lastAttempt } from '../jobs/attempt-numbers.ts';
import type { Processors } from '../processing/processing.ts';

export const jobProgressCommands: Processors<'JOB_PROGRESS'> = {
  REPORT(p, { key, value }) {
    const row = p.state.jobs.get(key);
    if (row === undefined || value.leaseToken === '' || value.leaseToken !== row.value.leaseToken) {
      const reason = row === undefined ? 'no such job was found' : 'the attempt of this lease token has ended: drop it';
      return rejection('NOT_FOUND', `Expected to report the progress of job with key '${wireKey(p.config.partition, key)}', but ${reason}`);
    }
    const { processInstanceKey, processDefinitionKey, tenantId } = row.value;
    const attempt = lastAttempt(row);
    const repeated = value.offset < 0 ? 0 : Math.max(0, (row.loggedLines ?? 0) - value.offset);
    const news = {
      offset: value.offset + repeated,
      droppedLines: Math.max(0, value.droppedLines - repeated),
      lines: value.lines.slice(Math.max(0, repeated - value.droppedLines)),
    };
    p.answer(p.emit('JOB_PROGRESS', 'REPORTED', key, { ...value, ...news, attempt, processInstanceKey, processDefinitionKey, tenantId }));
    return undefined;
  },
};
