/** Processor of JOB_PROGRESS: lets the report of the present attempt pass to the history. A suspension does not hold it. */
import { wireKey } from '../../protocol/key.ts';
import { rejection } from '../../protocol/record.ts';
import type { Processors } from '../processing.ts';

export const jobProgressCommands: Processors<'JOB_PROGRESS'> = {
  REPORT(p, { key, value }) {
    const { state, value: job } = p.state.jobs.get(key) ?? {};
    if (job === undefined || value.leaseToken === '' || value.leaseToken !== job.leaseToken) {
      const reason = job === undefined ? 'no such job was found' : 'the attempt of this lease token has ended: drop it';
      return rejection('NOT_FOUND', `Expected to report the progress of job with key '${wireKey(p.config.partition, key)}', but ${reason}`);
    }
    const { processInstanceKey, processDefinitionKey, tenantId } = job;
    // A job that has lost its lease keeps its token and its deadline, and has the number of its next attempt.
    const attempt = state !== 'ACTIVATED' && job.deadline >= 0 ? Math.max(1, job.attempt - 1) : job.attempt;
    p.answer(p.emit('JOB_PROGRESS', 'REPORTED', key, { ...value, attempt, processInstanceKey, processDefinitionKey, tenantId }));
    return undefined;
  },
};
