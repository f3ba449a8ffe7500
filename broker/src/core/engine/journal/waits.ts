/** Decides between the waits of a journal, their messages and their time-outs. */
import type { Processing } from '../processing/processing.ts';
import type { Entry } from '../state/journals.ts';
import type { ProcessMessageSubscriptionRow } from '../state/message-subscriptions.ts';

/** How long after its start a wait may put off its time-out, ms. A lost request is repeated once in that time. */
const ANSWER_MS_MAX = 15_000;

/** When a wait may time out. A stored message comes first, so the partitions that may have one must have answered. */
export function timeOutDateOf(p: Processing, key: number, wait: Entry): number {
  const latest = wait.startTime + ANSWER_MS_MAX;
  if (latest <= wait.dueDate) return wait.dueDate;
  return subscriptionsOf(p, key, wait).some(([, { state }]) => state === 'CREATING') ? latest : wait.dueDate;
}

/**
 * The wait that gets a message which is offered to `offered`. In format 0, no worker says that a wait has lost a race. It
 * counts as lost if the handler has opened another for the same message after a sleep, a call or a wait for something else had ended.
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

/** Gives the subscriptions of a wait to the one whose subscription it has used up, so that this still gets the next message. */
export function passSubscriptions(p: Processing, key: number, wait: Entry, entryKey: number): void {
  for (const [subscriptionKey, { value }] of subscriptionsOf(p, key, wait))
    p.emitWhole('PROCESS_MESSAGE_SUBSCRIPTION', 'MIGRATED', subscriptionKey, { ...value, entryKey });
}

/** In a fleet, a wait has one for each cluster. */
function subscriptionsOf(p: Processing, entryKey: number, wait: Entry): (readonly [number, ProcessMessageSubscriptionRow])[] {
  const { processMessageSubscriptions: subscriptions } = p.state;
  return subscriptions.ofElement(wait.elementInstanceKey).flatMap((key) => {
    const row = subscriptions.get(key);
    return row?.value.entryKey === entryKey && row.state !== 'DELETING' ? [[key, row] as const] : [];
  });
}
