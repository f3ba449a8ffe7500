/**
 * The retry of a run that has ended is a new run with a new job. This file gives that job what it takes over from the old one: the entries
 * of its journal of durable steps, the journal's bookkeeping rows (marks), unread messages, the checkpoint and the emitted output.
 */
import type { Value } from '../../protocol/value-types.ts';
import { journalEntry, RETRIED } from '../../protocol/values/journal.ts';
import type { OutputItem } from '../../protocol/values/run-output.ts';
import { unpackOutcomes } from '../journal/fan-out.ts';
import { storeMessage } from '../journal/mailbox.ts';
import { addMark } from '../journal/marks.ts';
import type { Processing } from '../processing/processing.ts';
import { setLocal } from '../processing/variables.ts';
import { openRun } from './open-run.ts';
import { addOutput } from './output/add-output.ts';

export type Continued = Pick<Value<'PROCESS_INSTANCE_CREATION'>, 'journal' | 'checkpoint'> & { readonly output?: readonly OutputItem[] };

const MARKS: ReadonlySet<string> = new Set(['EDITION', 'KEPT_CHILD']);

export function continueJournal(p: Processing, processInstanceKey: number, { journal, checkpoint, output = [] }: Continued): void {
  const run = openRun(p, processInstanceKey);
  if (run?.job === undefined) return;
  const { elementInstanceKey, tenantId } = run.job.value;
  if (checkpoint !== '') setLocal(p, run.instance, elementInstanceKey, checkpoint);
  if (journal.some(({ form }) => form === 'CUT_OFF')) p.emit('JOB', 'UPDATED', run.jobKey, { ...run.job.value, wasCutOff: true });
  // Output is added with execution numbers relative to a lease, which count from 0, whereas stored ones count from 1.
  const items = output.map((item) => ({ ...item, execution: item.execution - 1 }));
  if (items.length > 0) addOutput(p, run.jobKey, run.job.value, { leaseToken: '', offset: 0, items });
  const place = { jobKey: run.jobKey, processInstanceKey, elementInstanceKey, tenantId, startTime: p.nowMs };
  for (const mark of journal) if (MARKS.has(mark.form)) addMark(p, run.jobKey, { ...mark, kind: 'STEP', occurrence: 1 });
  const { edition } = p.state.journals.of(run.jobKey);
  for (const [index, kept] of journal.filter(({ form }) => form !== 'MESSAGE' && form !== 'CUT_OFF' && !MARKS.has(form)).entries()) {
    const placed = journalEntry.codec.complete({
      ...kept,
      ...place,
      // `openedAfter` says that the handler has seen all earlier entries, so a later retry does not run those again.
      openedAfter: edition === 0 || kept.value === RETRIED ? 0 : index,
      takenKey: kept.form === 'RECEIVE' && kept.value !== '' ? p.nextKey() : -1,
    });
    const entry = kept.form === 'FAN_OUT' ? unpackOutcomes(p, placed, index + 1) : placed;
    const key = p.nextKey();
    // Readers of the log expect a wait and a call to open before they settle.
    if (entry.kind !== 'STEP' && (entry.kind !== 'SLEEP' || entry.isFailed))
      p.emit('JOURNAL_ENTRY', 'OPENED', key, { ...entry, value: '' });
    p.emit('JOURNAL_ENTRY', 'SETTLED', key, { ...entry, order: index + 1, endTime: p.nowMs });
  }
  for (const { form, value } of journal) if (form === 'MESSAGE') storeMessage(p, p.nextKey(), { ...place, value });
}
