/**
 * Runs fan-outs. A fan-out is one entry in the journal of a job's handler that calls a child job for each of many inputs, with a limited
 * concurrency. The worker sends the inputs in parts, the engine starts the children as others end, and the worker finally reads their
 * outcomes in pages.
 */

import { joinValues, valueAt } from '../../protocol/entry-values.ts';
import { jobTypeOfProcess } from '../../protocol/job-definition.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { fanOutPlan, journalEntry, type NewEntry } from '../../protocol/values/journal.ts';
import { childOf, keptOutcome, outcomesFull, queueNextChild, settleChild } from '../journal/fan-out.ts';
import { settleEntry } from '../journal/journal.ts';
import { takeKeptChild } from '../journal/kept-child-marks.ts';
import type { ElementContext } from '../processing/element-context.ts';
import { sizeProblem } from '../processing/instance-limits.ts';
import type { Processing } from '../processing/processing.ts';
import { jobDefinitionWithId } from '../runs/start-job.ts';
import { existing } from '../state/existing.ts';
import { outcomesOf } from '../state/fan-out-outcomes.ts';
import type { FanOutRows } from '../state/fan-outs.ts';
import { type Entry, entryBytes } from '../state/journals.ts';
import { calledDefinition, startCalled } from './journal-call.ts';

/**
 * Limits for all fan-outs of one job together, because the job's end deletes all children and cancels the running ones in one engine step.
 */
const CHILDREN_MAX = 200_000;
const RUNNING_MAX = 10_000;
/** To undo (compensate) a child adds an entry to the journal, and a worker must get the whole journal in one message. */
const CHILDREN_WITH_UNDO_MAX = 10_000;
const INPUT_BYTES_MAX = 64 * 1024 * 1024;
/** A row of inputs is closed when it has so many, or so many characters. */
const ROW = { inputs: 100, length: 16 * 1024 };
const PAGE_BYTES = 1024 * 1024;

/** Whether the fan-out that a part belongs to is open, and still lacks inputs. */
export function awaitsPart({ state: { journals } }: Processing, jobKey: number, part: NewEntry): boolean {
  const entry = part.form === 'FAN_OUT' ? journals.openEntry(journals.of(jobKey).keyOf(part)) : undefined;
  return entry !== undefined && journals.of(jobKey).fanOuts.lacksInputs(entry);
}

/**
 * Stores a part of the inputs, and starts the children after the last part. `draft` becomes the fan-out's entry if this is its first part.
 */
export function addPart(context: ElementContext, draft: Entry, part: NewEntry): Rejection | undefined {
  const { p } = context;
  const called = calledDefinition(context, part);
  if (isProblem(called)) return called;
  const entry = entryFor(p, draft, part);
  const { fanOuts } = p.state.journals.of(entry.jobKey);
  const { inputCount } = fanOuts.get(entry.fanOutNumber) as FanOutRows;
  if (part.offset > inputCount || part.fanOut.total !== entry.fanOut.total || part.fanOut.digest !== entry.fanOut.digest)
    return rejection(
      'INVALID_ARGUMENT',
      `Expected the inputs of '${part.name}' from ${inputCount} on, with the total and digest of its first part, but got others`,
    );
  storeInputs(p, entry, inputCount, part.inputs.slice(inputCount - part.offset));
  const full = (limit: string, remedy: string): Rejection =>
    rejection('INVALID_STATE', `Expected at most ${limit} in the fan-outs of one job, but '${part.name}' needs more: ${remedy}`);
  if (fanOuts.sums.children > CHILDREN_MAX) return full(`${CHILDREN_MAX} children`, 'restart the run between smaller ones');
  if (fanOuts.sums.childrenWithUndo > CHILDREN_WITH_UNDO_MAX)
    return full(`${CHILDREN_WITH_UNDO_MAX} children with an undo`, 'give each child several items');
  if (fanOuts.sums.concurrency > RUNNING_MAX) return full(`${RUNNING_MAX} children at a time`, 'lower their concurrency');
  if (fanOuts.sums.inputBytes > INPUT_BYTES_MAX) return full(`${INPUT_BYTES_MAX} bytes of inputs`, 'keep large data outside of them');
  if (entry.fanOut.total === 0) settleEntry(p, (fanOuts.get(entry.fanOutNumber) as FanOutRows).key, { ...entry, hasUndo: false });
  else if (!fanOuts.lacksInputs(entry)) queueNextChild(p, entry);
  return undefined;
}

/**
 * The entry that a part belongs to. A new attempt of the job may have other inputs, so its first part drops an earlier incomplete fan-out.
 * The `correlationKey` field holds the lease token that tells attempts apart.
 */
function entryFor(p: Processing, draft: Entry, part: NewEntry): Entry {
  const { journals, jobs } = p.state;
  const correlationKey = jobs.get(draft.jobKey)?.value.leaseToken ?? '';
  const key = journals.of(draft.jobKey).keyOf(part);
  const begun = journals.openEntry(key);
  if (begun !== undefined && (part.offset > 0 || begun.correlationKey === correlationKey)) return begun;
  if (key !== undefined && begun !== undefined) drop(p, key, begun);
  const { size, fanOuts } = journals.of(draft.jobKey);
  let fanOutNumber = size + 1;
  while (fanOuts.get(fanOutNumber) !== undefined) fanOutNumber++;
  // A delay counts from now, not from the turn of each child.
  const { delayMs, atMs } = part.jobOptions;
  const jobOptions = { ...part.jobOptions, delayMs: 0, atMs: delayMs > 0 ? Math.max(atMs, p.nowMs + delayMs) : atMs };
  const fanOut = { ...part.fanOut, jobOptions, tags: part.tags };
  return p.emit('JOURNAL_ENTRY', 'OPENED', p.nextKey(), { ...draft, correlationKey, fanOutNumber, fanOut }).value;
}

/** Withdraws a row without an end time, which makes the history forget it. */
function drop(p: Processing, key: number, entry: Entry): void {
  p.emit('JOURNAL_ENTRY', 'WITHDRAWN', key, { ...entry, value: '' });
}

/**
 * Drops the fan-outs that lack inputs. A worker lets go of a job only after the last part, so these would never finish and wake the job.
 */
export function dropPartial(p: Processing, jobKey: number): void {
  const journal = p.state.journals.of(jobKey);
  if (journal.fanOuts.sums.concurrency === 0) return;
  for (const [key, entry] of journal.open()) if (journal.fanOuts.lacksInputs(entry)) drop(p, key, entry);
}

function storeInputs(p: Processing, entry: Entry, offset: number, inputs: readonly string[]): void {
  let [from, length] = [0, 0];
  for (let to = 1; to <= inputs.length; to++) {
    length += (inputs[to - 1] as string).length;
    if (to < inputs.length && to - from < ROW.inputs && length < ROW.length) continue;
    const row = { value: joinValues(inputs.slice(from, to)), fanOut: fanOutPlan.complete({ total: to - from }) };
    p.emit('JOURNAL_ENTRY', 'SETTLED', p.nextKey(), { ...childOf(p, entry, offset + from), ...row, form: 'INPUTS', order: -1 });
    [from, length] = [to, 0];
  }
}

/** Processes JOURNAL_ENTRY CONTINUE: starts the next child if there is room, or settles the fan-out after its last one. */
export function continueFanOut(p: Processing, { key, value }: RecordOf<'JOURNAL_ENTRY'>): undefined {
  const { elements, journals } = p.state;
  elements.require(value.processInstanceKey);
  const entry = journals.openEntry(key);
  const rows = entry && journals.of(entry.jobKey).fanOuts.get(entry.fanOutNumber);
  if (entry === undefined || rows === undefined) return;
  if (hasRoom(entry, rows)) startChild(p, entry, rows);
  else if (rows.running.size === 0) settleEntry(p, key, { ...entry, hasUndo: entry.hasUndo && rows.completed > 0 });
}

function hasRoom({ fanOut }: Entry, { children, running }: FanOutRows): boolean {
  return children.size < fanOut.total && running.size < fanOut.concurrency;
}

function startChild(p: Processing, entry: Entry, rows: FanOutRows): void {
  const tooLarge = sizeProblem(p, entry.processInstanceKey, 1);
  // The instance is too large for another child now. The end of a running child may make room, and then this is tried again.
  if (tooLarge !== undefined && rows.running.size > 0) return;
  const child = journalEntry.codec.complete(childOf(p, entry, rows.children.size));
  const value = takeInput(p, rows);
  const kept = takeKeptChild(p, child);
  const outcome = keptOutcome(kept);
  if (outcome !== undefined) return settleChild(p, p.nextKey(), child, outcome);
  const full = tooLarge ? { isFailed: true, failureType: 'JournalFull', failureMessage: tooLarge.problem } : outcomesFull(p, entry.jobKey);
  if (full !== undefined) return settleChild(p, p.nextKey(), child, full);
  const called = jobDefinitionWithId(p, entry.tenantId, entry.target);
  if (isProblem(called))
    return settleChild(p, p.nextKey(), child, { isFailed: true, failureType: 'Failed', failureMessage: called.problem });
  const { jobOptions, tags } = entry.fanOut;
  startCalled(p, child, called, { jobOptions, tags, value, jobType: jobTypeOfProcess(entry.target) }, kept);
  if (hasRoom(entry, rows)) queueNextChild(p, entry);
}

function takeInput(p: Processing, { inputs, children }: FanOutRows): string {
  let first = children.size;
  while (first > 0 && !inputs.has(first)) first--;
  const key = existing(inputs.get(first), 'input', first);
  const row = p.state.journals.entries.known(key).value;
  if (children.size === first + row.fanOut.total - 1) drop(p, key, row);
  return valueAt(row.value, children.size - first);
}

/** Processes JOURNAL READ: answers with a page of the outcomes of a finished fan-out, from the index `known`. */
export function readOutcomes(
  p: Processing,
  { key, value: { leaseToken, fanOutNumber, known } }: RecordOf<'JOURNAL'>,
): Rejection | undefined {
  const { jobs, journals } = p.state;
  const job = jobs.get(key)?.value;
  if (job === undefined || (leaseToken !== '' && leaseToken !== job.leaseToken))
    return rejection('NOT_FOUND', 'Expected to read the outcomes of a job, but it has ended, or another attempt has begun');
  const entry = journals.entries.get(journals.of(key).fanOuts.get(fanOutNumber)?.key)?.value;
  if (entry === undefined || entry.order === 0)
    return rejection('NOT_FOUND', `Expected a fan-out ${fanOutNumber} that has settled, but the job has none`);
  const settled: Entry[] = [];
  let bytes = 0;
  for (const outcome of outcomesOf(p.state.journals, entry, known)) {
    bytes += entryBytes(outcome);
    if (bytes > PAGE_BYTES && settled.length > 0) break;
    settled.push(outcome);
  }
  p.answer(p.compose('JOURNAL', 'WRITTEN', key, { settled }));
  return undefined;
}
