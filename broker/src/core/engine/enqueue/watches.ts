/** Tells gateways when a process instance has an outcome. Only the leader knows who waits, so nothing is written. */
import { rejection } from '../../protocol/record.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import { WATCH_MS } from '../../protocol/values/instance-watch.ts';
import type { Processing, Processors } from '../processing.ts';

/** The instances of one partition that are watched. */
const WATCHED: SharedLimit = { sharedMax: 100_000, tenantShare: 1_000, totalMax: 150_000 };
/** Expired entries that each new watch removes. */
const EXPIRED_PER_WATCH_MAX = 4;

export const instanceWatchCommands: Processors<'INSTANCE_WATCH'> = {
  WATCH(p, { key, requestId }) {
    const { watches } = p;
    const instance = p.state.plainRuns.get(key)?.value ?? p.state.elements.get(key);
    if (instance?.processInstanceKey !== key || p.state.incidents.isAnyIn(key)) {
      p.answer(p.compose('INSTANCE_WATCH', 'NOTICED', key, {}));
      return undefined;
    }
    for (const [oldKey, old] of watches.oldest(EXPIRED_PER_WATCH_MAX))
      if (old.every(({ untilMs }) => untilMs <= p.nowMs)) notice(p, oldKey);
    const earlier = watches.get(key) ?? [];
    if (earlier.length === 0 && !watches.instances.hasRoom(WATCHED, instance.tenantId, 1))
      return rejection(
        'INVALID_STATE',
        `Expected callers to wait for at most ${WATCHED.sharedMax} results of partition ${p.config.partitionId}, but there would be more: ask later`,
      );
    // The clock of the log may be ahead of that of a gateway, which then still waits.
    if (earlier.some(({ untilMs }) => untilMs <= p.nowMs)) notice(p, key);
    const staying = watches.get(key) ?? [];
    watches.delete(key);
    watches.set(key, [...staying, { requestId, tenantId: instance.tenantId, untilMs: p.nowMs + WATCH_MS }]);
    return undefined;
  },
};

/** Must be called at the end of a step. */
export function noticeOutcomes(p: Processing): void {
  if (p.watches.size === 0) return;
  for (const record of p.records) {
    if (record.valueType === 'PROCESS_INSTANCE') {
      if (record.intent === 'ELEMENT_COMPLETED' || record.intent === 'ELEMENT_TERMINATED') notice(p, record.key);
    } else if (record.valueType === 'PLAIN_RUN') {
      if (record.intent === 'COMPLETED') notice(p, record.value.job.processInstanceKey);
    } else if (record.valueType === 'INCIDENT' && record.intent === 'CREATED') {
      for (const [instanceKey = -1] of record.value.elementInstancePath) notice(p, instanceKey);
    } else if (record.valueType === 'INSTANCE_MOVE' && record.intent === 'SEALED') {
      for (const instanceKey of record.value.instanceKeys) notice(p, instanceKey);
    }
  }
}

function notice(p: Processing, key: number): void {
  const watches = p.watches.get(key);
  if (watches === undefined) return;
  p.watches.delete(key);
  const event = p.compose('INSTANCE_WATCH', 'NOTICED', key, {});
  for (const { requestId } of watches) p.answerTo(requestId, event);
}
