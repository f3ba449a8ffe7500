/**
 * Delivers one message to all enqueued jobs that wait for it. In BPMN, a message goes to only one instance of each process. But enqueued
 * jobs share a generated process merely because they have the same type, so each of them gets the message.
 */
import { isJobDefinition } from '../../../protocol/job-definition.ts';
import type { Value } from '../../../protocol/value-types.ts';
import type { Processing } from '../../processing/processing.ts';

type Subscription = Value<'MESSAGE_SUBSCRIPTION'>;

/** Most offers in one step, and most characters in their variables. One offer is always made. */
export const OFFERS_MAX = 100;
const CHARACTERS_MAX = 256 * 1024;

/** Whether `first`, a process's first subscription without an open offer, is that of an enqueued job, and another such job waits, too. */
export function isShared(p: Processing, first: Subscription): boolean {
  if (firstFrom(p, first, first.elementInstanceKey + 1n) === undefined) return false;
  const definition = p.state.definitions.latest(first.tenantId, first.bpmnProcessId);
  return definition !== undefined && isJobDefinition(definition.value);
}

/**
 * Offers the message of `asked` to one wait of each job from its `elementInstanceKey` on, and returns the keys of the subscriptions. A
 * command follows for the jobs beyond the limits. It has the variables, because the message may have expired by then.
 */
export function shareMessage(p: Processing, asked: Subscription): readonly number[] {
  const { messageKey, variables } = asked;
  const max = Math.max(1, Math.min(OFFERS_MAX, Math.floor(CHARACTERS_MAX / variables.length)));
  const offered: number[] = [];
  let next = firstFrom(p, asked, asked.elementInstanceKey);
  for (; next !== undefined && offered.length < max; next = firstFrom(p, asked, next.value.elementInstanceKey + 1n)) {
    const { key, value } = next;
    p.emit('MESSAGE_SUBSCRIPTION', 'CORRELATING', key, { ...value, messageKey, variables, isShared: true, offer: value.offer + 1 });
    offered.push(key);
  }
  if (next !== undefined) p.follow('MESSAGE_SUBSCRIPTION', 'SHARE', -1, { ...next.value, messageKey, variables });
  return offered;
}

function firstFrom(p: Processing, like: Subscription, from: bigint): { readonly key: number; readonly value: Subscription } | undefined {
  const { messageSubscriptions } = p.state;
  const key = messageSubscriptions.firstFree(like.tenantId, like.messageName, like.correlationKey, like.bpmnProcessId, from);
  return key === undefined ? undefined : { key, value: messageSubscriptions.table.known(key).value };
}
