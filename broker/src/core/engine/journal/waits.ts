/**
 * Resolves conflicts for the message waits of a job's handler, which are open entries in its journal: whether a time-out or a buffered
 * message comes first, and which of several waits gets a message.
 */
import type { Processing } from '../processing/processing.ts';
import type { Entry } from '../state/journals.ts';
import type { ProcessMessageSubscriptionRow } from '../state/message-subscriptions.ts';

/**
 * How long after its start a wait may postpone its time-out, in milliseconds. A lost request to subscribe is repeated once in that time.
 */
const ANSWER_MS_MAX = 15_000;

/**
 * The time at which a wait may time out. An already buffered message takes precedence over the time-out, so the wait lasts until the
 * partitions that may hold one have confirmed its subscriptions.
 */
export function timeOutDateOf(p: Processing, key: number, wait: Entry): number {
  const latest = wait.startTime + ANSWER_MS_MAX;
  if (latest <= wait.dueDate) return wait.dueDate;
  return subscriptionsOf(p, key, wait).some(([, { state }]) => state === 'CREATING') ? latest : wait.dueDate;
}

/**
 * The wait that gets a message which is offered to the wait `offered`. That is `offered` itself, except in old journals of format 0
 * (`edition` 0), where no worker declares that a wait has lost a race. There a wait counts as abandoned if the handler has opened another
 * wait for the same message after a sleep, a call or a different wait had ended.
 */
export function liveWaitFor(p: Processing, key: number, offered: Entry): readonly [number, Entry] {
  const journal = p.state.journals.of(offered.jobKey);
  if (journal.openCount < 2 || journal.edition > 0) return [key, offered];
  const isAlike = ({ kind, form, target, correlationKey }: Entry): boolean =>
    kind === 'WAIT' && form === 'PLAIN' && target === offered.target && correlationKey === offered.correlationKey;
  const later = journal.open().filter(([, wait]) => isAlike(wait) && wait.openedAfter > offered.openedAfter);
  const newest = later.at(-1)?.[1];
  const winner =
    newest &&
    journal.settledAfter(offered.openedAfter).findLast((one) => one.order <= newest.openedAfter && one.kind !== 'STEP' && !isAlike(one));
  return (winner && later.find(([, wait]) => wait.openedAfter >= winner.order)) ?? [key, offered];
}

/**
 * Transfers the subscriptions of `wait` to the entry `entryKey`, whose own subscription has just delivered a message to `wait`. So that
 * entry still gets the next message.
 */
export function passSubscriptions(p: Processing, key: number, wait: Entry, entryKey: number): void {
  for (const [subscriptionKey, { value }] of subscriptionsOf(p, key, wait))
    p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'MIGRATED', subscriptionKey, { ...value, entryKey });
}

/** The subscriptions of a wait. In a fleet of clusters, it has one for each cluster that may receive the message. */
function subscriptionsOf(p: Processing, entryKey: number, wait: Entry): (readonly [number, ProcessMessageSubscriptionRow])[] {
  const { processMessageSubscriptions: subscriptions } = p.state;
  return subscriptions.ofElement(wait.elementInstanceKey).flatMap((key) => {
    const row = subscriptions.get(key);
    return row?.value.entryKey === entryKey && row.state !== 'DELETING' ? [[key, row] as const] : [];
  });
}
