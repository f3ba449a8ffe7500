/** Appends the items that a handler has emitted to the output stream of its process instance, with the times for which they are kept. */
import { wireKey } from '../../../protocol/key.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { RUN_KEEP_MS_MIN } from '../../../protocol/values/job-options.ts';
import type { Processing } from '../../processing/processing.ts';
import { KEEP_MS_DEFAULT } from '../failed-runs.ts';

type Added = Pick<Value<'RUN_OUTPUT'>, 'leaseToken' | 'offset' | 'items'>;

export function addOutput(p: Processing, jobKey: number, job: Value<'JOB'>, added: Added): void {
  const { processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId, run } = job;
  const { failedRunKeepMs: longestMs = KEEP_MS_DEFAULT } = p.config;
  const kept = (keepMs: number): number => Math.max(RUN_KEEP_MS_MIN, keepMs < 0 ? longestMs : Math.min(keepMs, longestMs));
  p.emit('RUN_OUTPUT', 'EMITTED', jobKey, {
    ...added,
    processInstanceKey,
    processDefinitionKey,
    bpmnProcessId,
    tenantId,
    origin: wireKey(p.config.partition, processInstanceKey),
    keepCompletedMs: kept(run.keepCompletedMs),
    keepFailedMs: kept(run.keepFailedMs),
  });
}
