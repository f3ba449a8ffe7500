/**
 * Records the outcomes of the children of a fan-out, and stops a fan-out early. A fan-out is one journal entry that calls a child job for
 * each of many inputs. Each child has a row of its own. `commands/journal-fan-out.ts` opens the fan-out and starts the children.
 */
import { splitValues } from '../../protocol/entry-values.ts';
import { fanOutPlan, journalEntry } from '../../protocol/values/journal.ts';
import type { Processing } from '../processing/processing.ts';
import { existing } from '../state/existing.ts';
import type { FanOutRows } from '../state/fan-outs.ts';
import type { Entry } from '../state/journals.ts';
import { entryOfJob, type Settlement } from './entries.ts';
import { type KeptChild, takeKeptChild } from './kept-child-marks.ts';
import { dropMark } from './marks.ts';

/** Limit for the outcomes of all fan-outs of one job together. */
const OUTCOME_BYTES_MAX = 128 * 1024 * 1024;

/** The failure that every further child gets once the job's outcomes have reached their limit; undefined below it. */
export function outcomesFull(p: Processing, jobKey: number): Settlement | undefined {
  if (p.state.journals.of(jobKey).fanOuts.sums.outcomeBytes < OUTCOME_BYTES_MAX) return undefined;
  const failureMessage = `Expected at most ${OUTCOME_BYTES_MAX} bytes of outcomes in one job, but there are more. Return smaller results.`;
  return { isFailed: true, failureType: 'JournalFull', failureMessage };
}

/** The members of the row of the child with this index. */
export function childOf(p: Processing, fanOut: Entry, index: number): Partial<Entry> {
  const members = { kind: 'CALL', form: 'CHILD', fanOutNumber: fanOut.fanOutNumber, occurrence: index } as const;
  // An object spread with further fields would give each child its own hidden class in V8.
  return Object.assign(entryOfJob(p, fanOut.jobKey, fanOut), members);
}

export function settleChild(p: Processing, key: number, child: Entry, settlement: Settlement): void {
  const outcome = outcomesFull(p, child.jobKey) ?? settlement;
  p.emit('JOURNAL_ENTRY', 'SETTLED', key, { ...child, ...outcome, order: -1, startTime: -1, calledInstanceKey: -1 });
  queueNextChild(p, child);
}

/** The outcome that a child had before a manual retry of its caller, if the child need not run again. */
export function keptOutcome(kept: KeptChild | undefined): Settlement | undefined {
  return kept?.result === undefined ? undefined : { ...kept.failure, value: kept.result === 'null' ? '' : kept.result };
}

/**
 * Ends an unfinished fan-out with `failure`. The results of its completed children stay, because the handler needs them to undo
 * (compensate) those children. The caller must load the instances of the running children first, and cancel them afterwards.
 */
export function stopFanOut(p: Processing, key: number, entry: Entry, failure: Settlement): void {
  const { journals } = p.state;
  const journal = journals.of(entry.jobKey);
  const rows = journal.fanOuts.get(entry.fanOutNumber) as FanOutRows;
  // After a manual retry, a child that had completed before gets its row only when its turn comes.
  for (let index = rows.children.size; index < entry.fanOut.total && journal.keptChildBytes > 0; index++) {
    const child = journalEntry.codec.complete(childOf(p, entry, index));
    const outcome = keptOutcome(takeKeptChild(p, child));
    if (outcome !== undefined) p.emit('JOURNAL_ENTRY', 'SETTLED', p.nextKey(), { ...child, ...outcome, order: -1, startTime: -1 });
  }
  const unfinished = [...rows.running].map((instanceKey) => journals.calls.get(instanceKey)?.entryKey as number);
  for (const rowKey of journals.loaded([...unfinished, ...rows.inputs.values()].sort((one, other) => one - other))) dropMark(p, rowKey);
  const ended = { order: journal.settledCount + 1, endTime: p.nowMs, decidesRace: false, hasUndo: rows.completed > 0 };
  p.emit('JOURNAL_ENTRY', 'SETTLED', key, { ...entry, ...failure, ...ended });
}

/** Queues the command that starts the next child. With one command for each child, a large fan-out cannot exceed an engine step. */
export function queueNextChild(p: Processing, { jobKey, fanOutNumber, processInstanceKey }: Entry): void {
  const { key } = existing(p.state.journals.of(jobKey).fanOuts.get(fanOutNumber), 'fan-out', fanOutNumber);
  p.follow('JOURNAL_ENTRY', 'CONTINUE', key, { processInstanceKey });
}

/** Restores the child rows of a fan-out from `packed.value`, into which `packOutcomes` has serialized them. Returns the fan-out's entry. */
export function unpackOutcomes(p: Processing, packed: Entry, fanOutNumber: number): Entry {
  const [digest, ...texts] = splitValues(packed.value);
  const entry = { ...packed, value: '', fanOutNumber, fanOut: fanOutPlan.complete({ digest: Number(digest), total: texts.length / 2 }) };
  for (let index = 0; index < entry.fanOut.total; index++) {
    const [failure = '{}', value = ''] = texts.slice(2 * index, 2 * index + 2);
    const outcome = { ...(JSON.parse(failure) as Settlement), value: value === 'null' ? '' : value };
    p.emit('JOURNAL_ENTRY', 'SETTLED', p.nextKey(), { ...outcome, ...childOf(p, entry, index), order: -1 });
  }
  return entry;
}
