/**
 * Processors of RUN_OUTPUT: the stream of items that the handlers of a process instance emit. Workers EMIT, clients READ or FOLLOW, EXPIRE
 * drops old output, and SWEEP drops output for an erasure of personal data. All of them work while the instance is suspended.
 */
import { wireKey } from '../../protocol/key.ts';
import { rejection } from '../../protocol/record.ts';
import { outputHead } from '../../protocol/values/run-output.ts';
import { isAllowed } from '../../protocol/values/schedule.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { addOutput } from '../runs/output/add-output.ts';
import { answerOf, follow } from '../runs/output/followers.ts';
import { presentWriters, writerOf } from '../state/appliers/run-output.ts';
import { type OutputRow, outputBytes } from '../state/outputs.ts';

/** Most jobs of one process instance that may emit at the same time. */
const WRITERS_MAX = 1_000;
/** Limits for one EXPIRE. It stops after the instance that exceeds the bytes. */
const EXPIRED = { instancesMax: 500, bytesMax: 8 * 1024 * 1024 };
/** The instances that one answer to SWEEP lists. */
const SWEPT_MAX = 500;

export const runOutputCommands: Processors<'RUN_OUTPUT'> = {
  EMIT(p, { key, value }) {
    const { leaseToken, offset, items } = value;
    const job = p.state.jobs.get(key)?.value;
    if (job === undefined || leaseToken === '' || leaseToken !== job.leaseToken) {
      const reason = job === undefined ? 'no such job was found' : 'the attempt of this lease token has ended: drop it';
      return rejection('NOT_FOUND', `Expected to add output of job with key '${wireKey(p.config.partition, key)}', but ${reason}`);
    }
    const head = p.state.outputs.get(job.processInstanceKey)?.head ?? outputHead.initial;
    const writer = writerOf(head, key, value);
    if (writer === undefined && presentWriters(p.state, head).length >= WRITERS_MAX)
      return rejection(
        'INVALID_STATE',
        `Expected at most ${WRITERS_MAX} jobs of one process instance to emit at a time, but there are more: emit from fewer of them`,
      );
    const repeated = Math.max(0, (writer?.count ?? 0) - offset);
    if (repeated < items.length) addOutput(p, key, job, { leaseToken, offset: offset + repeated, items: items.slice(repeated) });
    p.answer(p.compose('RUN_OUTPUT', 'ANSWERED', key, {}));
    return undefined;
  },
  READ(p, { key, value: { after, scopes } }) {
    const answer = answerOf(p, key, after);
    const { isGone, tenantId, bpmnProcessId } = answer.value.page;
    if (isGone || !isAllowed(scopes, tenantId, bpmnProcessId))
      return rejection('NOT_FOUND', 'Expected a run that has not ended or has output, but there is none');
    p.answer(answer);
    return undefined;
  },
  FOLLOW: follow,
  EXPIRE(p) {
    const { outputs } = p.state;
    for (let [count, bytes] = [0, 0]; count < EXPIRED.instancesMax && bytes < EXPIRED.bytesMax; count++) {
      const key = outputs.firstDue(p.nowMs);
      if (key === undefined) break;
      const row = outputs.heads.table.known(key);
      bytes += outputBytes(row);
      drop(p, key, row);
    }
    return undefined;
  },
  SWEEP(p, { value: { keys, after } }) {
    const { outputs, failedRuns } = p.state;
    outputs.heads.require(keys.filter((key) => outputs.heads.has(key)));
    // The output of a failed run that the state still has stays, because an erasure searches that run itself. A retried one is only a link.
    const isSearched = (key: number): boolean => failedRuns.ofRun(key)?.value.nextKey === -1n;
    let bytes = 0;
    const left = keys.filter((key) => {
      const row = outputs.get(key);
      if (row?.end === undefined || isSearched(key) || isSearched(row.head.rootKey)) return false;
      if (bytes >= EXPIRED.bytesMax) return true;
      bytes += outputBytes(row);
      drop(p, key, row);
      return false;
    });
    p.answer(p.compose('RUN_OUTPUT', 'ANSWERED', -1, { keys: outputs.keysFrom(left[0] ?? after + 1, SWEPT_MAX) }));
    return undefined;
  },
};

function drop(p: Processing, key: number, { head: { tenantId, bpmnProcessId } }: OutputRow): void {
  p.emit('RUN_OUTPUT', 'DROPPED', key, { processInstanceKey: key, tenantId, bpmnProcessId });
}
