/**
 * Reads the marks KEPT_CHILD. Each holds what a manual retry of a run takes over from one of its children: the progress of a child that
 * runs again, or the outcome of one that does not. `runs/kept-children.ts` writes them.
 */
import { keptChildName } from '../../protocol/kept-child.ts';
import type { keptEntry } from '../../protocol/values/journal.ts';
import type { Processing } from '../processing/processing.ts';
import { existing } from '../state/existing.ts';
import type { Entry } from '../state/journals.ts';
import type { Settlement } from './entries.ts';
import { dropMark } from './marks.ts';

/** The value of a mark. That of a child which was undone has only its target and its messages. */
export interface KeptChild {
  readonly target?: string;
  readonly jobId?: string;
  /** After a restart, the journal does not belong to the input of the call. */
  readonly input?: string;
  readonly checkpoint?: string;
  readonly journal?: readonly Partial<typeof keptEntry.initial>[];
  /** These two are of a child of a fan-out that does not run again. `result` is JSON text, and `null` if there is none. */
  readonly failure?: Settlement;
  readonly result?: string;
}

/** `row` is a call, or a child of a fan-out. */
export function nameOfChild({ state: { journals } }: Processing, row: Entry): string {
  if (row.form !== 'CHILD') return keptChildName(row);
  const { key } = existing(journals.of(row.jobKey).fanOuts.get(row.fanOutNumber), 'fan-out', row.fanOutNumber);
  const call = journals.entries.known(key).value;
  return keptChildName(call, { ...call.fanOut, index: row.occurrence });
}

/** Removes and returns what is kept for a child that is about to start. */
export function takeKeptChild(p: Processing, row: Entry): KeptChild | undefined {
  const journal = p.state.journals.of(row.jobKey);
  const key =
    journal.keptChildBytes === 0 ? undefined : journal.markKeyOf('KEPT_CHILD', { kind: 'STEP', name: nameOfChild(p, row), occurrence: 1 });
  const mark = key === undefined ? undefined : p.state.journals.entries.get(key)?.value;
  dropMark(p, key);
  return mark && (JSON.parse(mark.value) as KeptChild);
}
