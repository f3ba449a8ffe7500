/**
 * A message goes to one instance of each process. Enqueued jobs have a process in common only because they have one type, so all of them
 * that wait get it.
 */
import { isJobDefinition } from '../../../protocol/job-definition.ts';
import type { Value } from '../../../protocol/value-types.ts';
import type { Processing } from '../../processing/processing.ts';

type Subscription = Value<'MESSAGE_SUBSCRIPTION'>;

/** Most offers in one step, and most characters in their variables. One offer is always made. */
export const OFFERS_MAX = 100;
const CHARACTERS_MAX = 256 * 1024;

/** Whether a free subscription, the first of its process, is that of an enqueued job, and another job of the type waits, too. */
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
