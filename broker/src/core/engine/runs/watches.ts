/** Tells gateways when a process instance has an outcome. Only the leader knows who waits, so nothing is written. */
import { isJobDefinition } from '../../protocol/job-definition.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import type { Value } from '../../protocol/value-types.ts';
import { WATCH_MS } from '../../protocol/values/instance-watch.ts';
import { isAllowed } from '../../protocol/values/schedule.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import type { Watch, Watches } from '../processing/step.ts';

/** The instances of one partition that are watched. */
const WATCHED: SharedLimit = { sharedMax: 100_000, tenantShare: 1_000, totalMax: 150_000 };
/** Expired entries that each new watch removes. */
const EXPIRED_PER_WATCH_MAX = 4;

export const instanceWatchCommands: Processors<'INSTANCE_WATCH'> = {
  WATCH(p, { key, requestId }) {
    const instance = p.state.plainRuns.get(key)?.value ?? p.state.elements.get(key);
    if (instance?.processInstanceKey !== key || p.state.incidents.isAnyIn(key)) {
      p.answer(p.compose('INSTANCE_WATCH', 'NOTICED', key, {}));
      return undefined;
    }
    return addWatch(p, p.watches, key, { requestId, tenantId: instance.tenantId }, (oldKey) => notice(p, oldKey));
  },
  GET(p, { key, value }) {
    p.answer(p.compose('INSTANCE_WATCH', 'NOTICED', key, outcomeOf(p, key, value)));
    return undefined;
  },
};

/** `expire` answers all who wait for an instance, and forgets them. */
export function addWatch(
  p: Processing,
  watches: Watches,
  key: number,
  watch: Omit<Watch, 'untilMs'>,
  expire: (key: number) => void,
): Rejection | undefined {
  for (const [oldKey, old] of watches.oldest(EXPIRED_PER_WATCH_MAX)) if (old.every(({ untilMs }) => untilMs <= p.nowMs)) expire(oldKey);
  const earlier = watches.get(key) ?? [];
  if (earlier.length === 0 && !watches.instances.hasRoom(WATCHED, watch.tenantId, 1))
    return rejection(
      'INVALID_STATE',
      `Expected callers to wait for at most ${WATCHED.sharedMax} results of partition ${p.config.partitionId}, but there would be more: ask later`,
    );
  // The clock of the log may be ahead of that of a gateway, which then still waits.
  if (earlier.some(({ untilMs }) => untilMs <= p.nowMs)) expire(key);
  const staying = watches.get(key) ?? [];
  watches.delete(key);
  watches.set(key, [...staying, { ...watch, untilMs: p.nowMs + WATCH_MS }]);
  return undefined;
}

/** Reads only what is in memory: most other keys are of runs that have ended long ago. */
function outcomeOf(p: Processing, key: number, { scopes }: Value<'INSTANCE_WATCH'>): Partial<Value<'INSTANCE_WATCH'>> {
  const { plainRuns, elements, incidents, definitions } = p.state;
  const completed = p.recentResults.get(key, p.nowMs);
  if (completed !== undefined)
    return isAllowed(scopes, completed.tenantId, completed.bpmnProcessId) ? { outcome: 'COMPLETED', result: completed.variables } : {};
  const open = plainRuns.get(key)?.value ?? elements.table.get(key);
  if (open?.processInstanceKey !== key || !isAllowed(scopes, open.tenantId, open.bpmnProcessId)) return {};
  const definition = definitions.get(open.processDefinitionKey);
  return definition !== undefined && isJobDefinition(definition.value) && !incidents.isAnyIn(key) ? { outcome: 'RUNNING' } : {};
}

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
