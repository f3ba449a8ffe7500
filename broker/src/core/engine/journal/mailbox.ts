/**
 * The mailbox of a run (the process instance of an enqueued job): stores the messages that are sent to the run, and delivers them to the
 * `receive` operations of its handler, which are open entries in the job's journal.
 *
 * A handler may race a receive against other operations, and a receive that has lost must not consume a message. Workers declare their
 * races in today's journals. Old journals of format 0 (`edition` 0) lack that, so the order and the times of their entries decide who has
 * lost.
 */

import { messageDataIn, messageNameIn, messageValue, publishedName } from '../../protocol/entry-values.ts';
import { NO_KEY } from '../../protocol/key.ts';
import { LOST, NOTE_OCCURRENCE_MIN, RETRIED } from '../../protocol/values/journal.ts';
import { EARLY_LEVEL } from '../../protocol/values/message.ts';
import { runView, UNREAD_LEVEL } from '../../protocol/values/run.ts';
import type { Processing } from '../processing/processing.ts';
import type { Entry } from '../state/journals.ts';
import { entryOfJob, overflowOf } from './entries.ts';
import { settleEntry } from './journal.ts';

/** Tolerance in milliseconds, because workers round the duration of a step. */
const ROUNDING_MS = 2;
const LOST_MESSAGE =
  'Another branch went on while this receive waited, so it counts as the loser of a race, even if all branches are awaited. ' +
  'It has taken no message. Receive after the other branches, since the mailbox keeps messages, or catch Lost and receive again.';

/** Puts a message into the mailbox. `members` name the job that it belongs to, and hold the message in `value`. */
export function storeMessage(p: Processing, key: number, members: Partial<Entry>): void {
  const name = messageNameIn(members.value ?? '') ?? '';
  p.emit('JOURNAL_ENTRY', 'SETTLED', key, { ...members, name, kind: 'WAIT', form: 'MESSAGE', occurrence: 1, order: -1, endTime: p.nowMs });
}

/** Returns the messages that these entries have consumed to the mailbox. Each gets its former key if it had one, which keeps the order. */
export function putBack(p: Processing, entries: readonly Entry[]): void {
  for (const entry of entries) {
    const value = entry.form === 'RECEIVE' && entry.takenKey >= 0 ? entry.value : publishedMessageOf(p, entry);
    if (value !== undefined)
      storeMessage(p, entry.takenKey < 0 ? p.nextKey() : entry.takenKey, { ...entryOfJob(p, entry.jobKey, entry), value });
  }
}

/** The published BPMN message that a wait has consumed, in the form in which a mailbox stores it. Undefined for any other entry. */
export function publishedMessageOf(p: Processing, entry: Entry): string | undefined {
  const hasMessage = entry.kind === 'WAIT' && entry.form === 'PLAIN' && !entry.isFailed && entry.value !== '' && entry.target !== '';
  return hasMessage && p.state.partition.level >= EARLY_LEVEL ? messageValue(publishedName(entry), entry.value) : undefined;
}

/** Settles a wait with the published message that the same wait consumed before its run was retried. Returns false if there is none. */
export function deliverPublished(p: Processing, key: number, wait: Entry): boolean {
  const { journals } = p.state;
  const mailbox = journals.mailboxOf(wait.processInstanceKey);
  if (mailbox.size === 0) return false;
  const takenKey = mailbox.first([publishedName(wait)]) ?? NO_KEY;
  const message = journals.entries.get(takenKey)?.value;
  if (message !== undefined) settleWith(p, key, wait, takenKey, messageDataIn(message.value, message.name));
  return message !== undefined;
}

/** Settles an entry with `value`, and removes the message `takenKey` from the mailbox, unless the journal has no room for the value. */
function settleWith(p: Processing, key: number, entry: Entry, takenKey: number, value: string): void {
  const message = p.state.journals.entries.get(takenKey)?.value;
  const isTaken = message !== undefined && overflowOf(p, entry, { value }) === undefined;
  if (isTaken) p.emit('JOURNAL_ENTRY', 'WITHDRAWN', takenKey, { ...message, value: '', keptValue: '' });
  settleEntry(p, key, { ...entry, messageNames: [], takenKey: isTaken ? takenKey : -1 }, { value });
}

/**
 * Delivers stored messages to the open receives of a job. `isIdle`: the handler knows all results and still waits, so no race can have
 * ended. `known`: the number of settled entries that the handler has acted on.
 */
export function deliverMessages(p: Processing, jobKey: number, isIdle: boolean, known = 0): void {
  const journal = p.state.journals.of(jobKey);
  const { settledCount } = journal;
  // A receive may have just lost its race against an earlier one of this loop, and is then no longer open.
  for (const [key, receive] of journal.receives())
    if (p.state.journals.openEntry(key) !== undefined) deliverTo(p, key, receive, isIdle && journal.settledCount === settledCount, known);
}

/** Returns whether the receive has settled. */
export function deliverTo(p: Processing, key: number, receive: Entry, isIdle: boolean, known = 0): boolean {
  const { journals } = p.state;
  const takenKey = journals.mailboxOf(receive.processInstanceKey).first(receive.messageNames) ?? NO_KEY;
  const message = journals.entries.get(takenKey)?.value;
  const mayHaveLost = (): boolean => !isIdle && (winnerOver(p, receive) !== undefined || hasRival(p, receive, known));
  if (message === undefined ? !receive.isOverdue : mayHaveLost()) return false;
  settleWith(p, key, receive, takenKey, message?.value ?? '');
  return true;
}

/**
 * Whether another entry in one of the receive's races has consumed a message that the handler has not acted on yet. That message may finish
 * a branch of the handler, which would then win the race.
 */
function hasRival(p: Processing, { jobKey, races, openedAfter }: Entry, known: number): boolean {
  const journal = p.state.journals.of(jobKey);
  for (let order = journal.settledCount; races.length > 0 && order > Math.max(known, openedAfter); order--) {
    const other = journal.settledAt(order) as Entry;
    if (other.takenKey >= 0 && other.races.some((race) => races.includes(race))) return true;
  }
  return false;
}

/** Times a receive out. If a matching message is stored, the receive stays open until it is known to have won or lost its race. */
export function timeOutReceive(p: Processing, key: number, receive: Entry): void {
  const overdue = { ...receive, isOverdue: true, dueDate: -1 };
  if (!deliverTo(p, key, overdue, false)) p.emitWhole('JOURNAL_ENTRY', 'OPENED', key, overdue);
}

/**
 * For format 0: fails the receives that have evidently lost a race. The handler knew `known` settled entries when it began a new operation
 * at `startTime`. A receive has lost if one of those entries settled while the receive was open.
 */
export function loseRaces(p: Processing, jobKey: number, known: number, startTime: number): void {
  for (const [key, receive] of p.state.journals.of(jobKey).receives()) {
    const winner = winnerOver(p, receive);
    if (
      winner !== undefined &&
      p.state.journals.openEntry(key) !== undefined &&
      winner.order <= known &&
      winner.endTime <= startTime + ROUNDING_MS
    )
      settleEntry(p, key, { ...receive, decidesRace: false }, { isFailed: true, failureType: LOST, failureMessage: LOST_MESSAGE });
  }
}

/**
 * For format 0: the first entry that has settled since a receive was opened and can have won a race against it. The bookkeeping entries of
 * the worker cannot win, nor can a failed try that is repeated or the pause after it.
 */
function winnerOver(p: Processing, { jobKey, openedAfter }: Entry): Entry | undefined {
  const journal = p.state.journals.of(jobKey);
  if (journal.edition > 0) return undefined;
  const retried = new Set<string>();
  for (let order = openedAfter + 1; order <= journal.settledCount; order++) {
    const entry = journal.settledAt(order) as Entry;
    const { kind, form, name } = entry;
    const isMark =
      form === 'UNDO' ||
      entry.occurrence >= NOTE_OCCURRENCE_MIN ||
      name.startsWith('millrace:') ||
      (form === 'RECEIVE' && entry.failureType === LOST);
    if (entry.isFailed && entry.value === RETRIED) retried.add(name);
    else if (!isMark && !(kind === 'SLEEP' && retried.has(name))) return entry;
  }
  return undefined;
}

/**
 * Reports the unread messages of an instance, and must be called before the instance ends. Only a completion also writes the event that
 * raises an alert: a failure has its own alert, and a cancellation was intended.
 */
export function reportUnread(p: Processing, processInstanceKey: number): void {
  const count = p.state.journals.mailboxOf(processInstanceKey).size;
  if (count === 0) return;
  p.effects.push({ kind: 'messagesUnread', processInstanceKey, count });
  const instance = p.state.elements.get(processInstanceKey);
  if (instance?.state !== 'COMPLETING' || p.state.partition.level < UNREAD_LEVEL) return;
  const [{ tenantId, bpmnProcessId }, view] = [instance, runView.complete({ unreadMessages: count })];
  p.emit('RUN', 'UNREAD', processInstanceKey, { processInstanceKey, tenantId, bpmnProcessId, view });
}
