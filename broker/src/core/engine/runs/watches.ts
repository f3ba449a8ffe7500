/**
 * Long polls of gateways that wait for a process instance to end, get an incident or move away. Only the leader knows who waits, so nothing
 * is written to the log.
 */
import { isJobDefinition } from '../../protocol/job-definition.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import type { Value } from '../../protocol/value-types.ts';
import { WATCH_MS } from '../../protocol/values/instance-watch.ts';
import { isAllowed } from '../../protocol/values/schedule.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import type { Watch, Watches } from '../processing/step.ts';

/** Limit for the watched instances of one partition. */
const WATCHED: SharedLimit = { sharedMax: 100_000, tenantShare: 1_000, totalMax: 150_000 };
/** Each new watch checks so many of the oldest ones for expiry, so no timer is needed. */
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

/** Registers a long poll for the instance `key`. `expire` must answer all who wait for an instance, and forget them. */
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
  // Expired watches are answered and not just dropped: the log's clock may be ahead of a gateway's, which then still waits.
  if (earlier.some(({ untilMs }) => untilMs <= p.nowMs)) expire(key);
  const staying = watches.get(key) ?? [];
  watches.delete(key);
  watches.set(key, [...staying, { ...watch, untilMs: p.nowMs + WATCH_MS }]);
  return undefined;
}

/** The outcome of a run, if known. It loads nothing from the store, because most keys that are not in memory have ended long ago. */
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

/** Answers the watches of the instances that an engine step has ended, stopped or moved. Must be called at the end of the step. */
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
