/**
 * Tracks which emitted output of a handler becomes void when its code runs again. A part is what one try of a durable step has emitted, or
 * the code between two entries of the job's journal of steps.
 *
 * A part is open until a journal entry closes it, after which a replay skips that code. If the code runs again instead, the part is
 * discarded: a special item in the output tells readers to drop it. Only appliers call these functions.
 */
import { hashOf } from '../../protocol/routing-key-owner.ts';
import type { Value } from '../../protocol/value-types.ts';
import { RETRIED } from '../../protocol/values/journal.ts';
import { discardOf, entryHash, OPEN, type OutputHead, type OutputItem, type OutputPart } from '../../protocol/values/run-output.ts';
import type { Entry } from '../state/journals.ts';
import type { State } from '../state/state.ts';

/**
 * How many of the latest parts an instance remembers, and so can still discard. Closed ones matter only to a retry from an earlier step.
 */
const PARTS_MAX = { open: 1_000, closed: 100 };
const OUTSIDE_STEPS = hashOf('');

type Job = Pick<Value<'JOB'>, 'processInstanceKey'>;

/** Assigns emitted items to parts. A part that replaces one of an earlier execution is preceded by that one's discard. */
export function withParts(
  { jobs }: State,
  head: OutputHead,
  jobKey: number,
  emitted: readonly OutputItem[],
): Pick<OutputHead, 'parts' | 'lastPart'> & { readonly items: readonly OutputItem[] } {
  const isOwn = (part: OutputPart): boolean => part.jobKey === jobKey && part.closedBy === OPEN;
  const open = new Map(head.parts.filter(isOwn).map((part) => [part.step, part]));
  let { lastPart } = head;
  const items = emitted.flatMap((item) => {
    const [step, { execution }] = [hashOf(item.step), item];
    const before = open.get(step);
    if (before?.execution === execution) return { ...item, part: before.number };
    open.set(step, { jobKey, step, execution, number: ++lastPart, closedBy: OPEN });
    return [...(before === undefined ? [] : [discardOf(before.number)]), { ...item, part: lastPart }];
  });
  const all = [...head.parts.filter((part) => !isOwn(part) && jobs.get(part.jobKey) !== undefined), ...open.values()];
  const parts = [
    ...all.filter(({ closedBy }) => closedBy !== OPEN).slice(-PARTS_MAX.closed),
    ...all.filter(({ closedBy }) => closedBy === OPEN).slice(-PARTS_MAX.open),
  ];
  return { parts, lastPart, items };
}

/** The parts of the output that a retry has taken along, so that a further retry can discard them. */
export function copiedParts(jobKey: number, items: readonly OutputItem[]): readonly OutputPart[] {
  const closed = new Map(items.filter(({ closedBy }) => closedBy !== OPEN).map((item) => [item.part, item]));
  return [...closed.values()]
    .slice(-PARTS_MAX.closed)
    .map(({ step, execution, part, closedBy }) => ({ jobKey, step: hashOf(step), execution, number: part, closedBy }));
}

/** Discards a job's open parts, because its handler will begin again behind the last entry of its journal. */
export function discardOpenParts(state: State, jobKey: number, job: Job): void {
  changeParts(state, jobKey, job, (part) => (part.closedBy === OPEN ? 'discarded' : part));
}

/** Makes a job's open parts final, because the next attempt goes on from a checkpoint and does not emit them again. */
export function keepOpenParts(state: State, jobKey: number, job: Job): void {
  changeParts(state, jobKey, job, (part) => (part.closedBy === OPEN ? 'final' : part));
}

export function entrySettled(state: State, entry: Entry): void {
  changeParts(state, entry.jobKey, entry, (part) => {
    const isOfStep = entry.kind === 'STEP' && part.step === hashOf(entry.name);
    if (part.closedBy !== OPEN || !(isOfStep || part.step === OUTSIDE_STEPS)) return part;
    return isOfStep && entry.isFailed && entry.value === RETRIED ? 'discarded' : { ...part, closedBy: entryHash(entry) };
  });
}

/** Discards the open parts and those that an entry had closed, because a retry has removed that entry from the journal. */
export function entryWithdrawn(state: State, entry: Entry): void {
  changeParts(state, entry.jobKey, entry, (part) => (part.closedBy === OPEN || part.closedBy === entryHash(entry) ? 'discarded' : part));
}

/** Forgets all parts when a run restarts with a new job, whose journal says nothing about the earlier output. */
export function forgetParts({ outputs }: State, key: number): void {
  const head = outputs.get(key)?.head;
  if (head !== undefined && head.parts.length > 0) outputs.append(key, { ...head, parts: [] }, []);
}

function changeParts(
  { outputs }: State,
  jobKey: number,
  { processInstanceKey }: Job,
  change: (part: OutputPart) => OutputPart | 'discarded' | 'final',
): void {
  const head = outputs.get(processInstanceKey)?.head;
  if (head === undefined) return;
  const changed = head.parts.map((part) => (part.jobKey === jobKey ? change(part) : part));
  if (changed.every((part, index) => part === head.parts[index])) return;
  const discards = head.parts.filter((_part, index) => changed[index] === 'discarded').map(({ number }) => discardOf(number));
  const parts = changed.filter((part) => typeof part !== 'string');
  outputs.append(processInstanceKey, { ...head, parts, continuedBy: discards.length > 0 ? -1 : head.continuedBy }, discards);
}
