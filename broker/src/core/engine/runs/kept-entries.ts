/**
 * Decides which entries of its journal a job keeps when it is retried by hand. A journal records the steps, sleeps, waits and calls of a
 * job's handler as entries, so that a replay gets their results again. What is not kept runs again: by default the failures that the
 * handler has not acted on, and with `fromStep` everything from that step on.
 *
 * An entry's `order` is its position among the settled (finished) entries, and `openedAfter` the number of those that the handler had seen
 * when it began the entry. Old journals of format 0 lack that number (`hasFormat` is false), so times decide there. A fan-out is one
 * journal entry that calls a child job for each of many inputs.
 */

import { isProblem, type Problem } from '../../protocol/problem.ts';
import { LOST, RETRIED } from '../../protocol/values/journal.ts';
import type { Entry } from '../state/journals.ts';

type Settled = Pick<Entry, 'kind' | 'name' | 'isFailed' | 'startTime' | 'endTime'> & { readonly failureType: string | null };

type Row = Settled & Pick<Entry, 'occurrence' | 'order' | 'openedAfter'> & { readonly value: string | null };

/** The rows of a journal. `unsettled` are its open entries, and the steps that are only known to have started. */
interface RetriedJournal<E> {
  readonly hasFormat: boolean;
  readonly settled: readonly E[];
  readonly unsettled: readonly Pick<Entry, 'openedAfter'>[];
  /** A step may have begun that has no entry. */
  readonly wasCutOff: boolean;
  /** The steps or calls whose failures have ended the run. */
  readonly causes: readonly Pick<Entry, 'name' | 'occurrence'>[];
  /** For a fan-out with children to run again: the outcomes of the others, as rows to keep. Such a fan-out counts as a failure. */
  outcomeMarksOf(entry: E): readonly Mark[] | undefined;
}

type Mark = Pick<Entry, 'name' | 'value'>;

export interface Retried<E> {
  /** The settled entries that stay. */
  readonly kept: readonly E[];
  /** New KEPT_CHILD rows, with the outcomes of the children of a repeated fan-out that do not run again. */
  readonly childMarks: readonly Mark[];
}

export function keptEntries<E extends Row>(journal: RetriedJournal<E>, fromStep: string): Retried<E> | Problem {
  // A fan-out is not repeated if the handler has accepted its outcomes and failed later. With a format, `stayingEntries` decides that.
  const mayReopen = (fanOut: E): boolean =>
    journal.hasFormat ||
    (journal.causes.length === 0 && !journal.settled.some(({ order, startTime }) => order > fanOut.order && startTime >= fanOut.endTime));
  const marks = journal.settled.map((entry) => {
    const outcomes = fromStep === '' ? journal.outcomeMarksOf(entry) : undefined;
    return outcomes !== undefined && mayReopen(entry) ? outcomes : undefined;
  });
  const settled = journal.settled.map((entry, at) => (marks[at] === undefined ? entry : { ...entry, isFailed: true }));
  const found = stayingEntries({ ...journal, settled }, fromStep);
  if (isProblem(found)) return found;
  const staying = new Set(found);
  return {
    kept: journal.settled.filter((_, at) => staying.has(settled[at] as E)),
    childMarks: settled.flatMap((entry, at) => (staying.has(entry) ? [] : (marks[at] ?? []))),
  };
}

function stayingEntries<E extends Row>(journal: RetriedJournal<E>, fromStep: string): readonly E[] | Problem {
  const { hasFormat, settled } = journal;
  if (!hasFormat) return fromStep === '' ? withoutFinalFailures(settled) : entriesBefore(settled, fromStep);
  if (fromStep === '') return withoutUnhandledFailures(journal);
  const before = entriesBefore(settled, fromStep);
  if (isProblem(before)) return before;
  const first = settled.findIndex((entry) => isNamed(entry, fromStep));
  // If the step has lost a race, the cut moves back to the winner, because a loser cannot run again without its race.
  return settled.slice(
    0,
    Math.max(
      0,
      settled.findLastIndex((entry, at) => at <= first && !isLoser(entry)),
    ),
  );
}

function isLoser({ kind, failureType }: Settled): boolean {
  return kind !== 'STEP' && failureType === LOST;
}

/** Leaves out the failures after which the handler has begun nothing, with their earlier tries and the losers of their races. */
function withoutUnhandledFailures<E extends Row>({ settled, unsettled, causes, wasCutOff }: RetriedJournal<E>): readonly E[] | Problem {
  // The interrupted step may have been compensating a failure, so all entries stay. A handler that has thrown has finished compensating.
  if (wasCutOff && causes.length === 0) return settled;
  const seen = [...settled.filter((entry) => !isLoser(entry)), ...unsettled].reduce((max, one) => Math.max(max, one.openedAfter), 0);
  const failures = settled.filter((entry) => entry.isFailed && !isLoser(entry) && !(entry.kind === 'STEP' && entry.value === RETRIED));
  const isCause = ({ name, occurrence }: E): boolean => causes.some((cause) => cause.name === name && cause.occurrence === occurrence);
  // The handler may have thrown the failure of one child of a fan-out, whose entry has not failed.
  const thrown = failures.some(isCause) ? failures : settled.filter(({ kind }) => kind === 'CALL');
  const handled = thrown.find((entry) => entry.order <= seen && isCause(entry));
  if (handled !== undefined)
    return {
      problem: `Expected a failure that the handler has not acted on, but it has begun more after '${handled.name}' had failed, and may have taken earlier steps back: say with fromStep, or --from-step, from which step the run goes on. Steps that run again keep their idempotency keys, so enqueue a new run if their effects must happen again`,
    };
  const reopened = new Set(failures.filter(({ order }) => order > seen));
  const steps = new Map([...reopened].flatMap(({ kind, name, openedAfter }) => (kind === 'STEP' ? [[name, openedAfter] as const] : [])));
  let isKept = true;
  return settled.filter((entry) => {
    // An ordinary sleep may have the step's name, too. The pauses between tries differ in having the step's `openedAfter`.
    const isPause = entry.kind === 'SLEEP' && steps.get(entry.name) === entry.openedAfter;
    const isTry = isPause || (steps.has(entry.name) && entry.kind === 'STEP' && entry.value === RETRIED && entry.isFailed);
    // The losers of a race settle right behind their winner, so they are kept exactly if the entry before them is.
    if (!isLoser(entry)) isKept = !reopened.has(entry) && !isTry;
    return isKept;
  });
}

/** Whether a receive has lost a race. It stays as long as the winner does, because opened again it would consume a message. */
function hasLostRace({ kind, failureType }: Settled): boolean {
  return kind === 'WAIT' && failureType === LOST;
}

/** Whether an entry has this name, alone or with a key as in `name[key]`. */
export function isNamed(entry: Pick<Entry, 'name'>, name: string): boolean {
  return entry.name === name || entry.name.startsWith(`${name}[`);
}

/** The entries before the first one that {@link isNamed} so. `settled` must be in the order of settlement. */
function entriesBefore<E extends Settled>(settled: readonly E[], name: string): readonly E[] | Problem {
  const index = settled.findIndex((entry) => isNamed(entry, name));
  const lastEnd = settled[index - 1]?.endTime ?? Number.NEGATIVE_INFINITY;
  if (index >= 0) return settled.filter((entry, at) => at < index || (at > index && hasLostRace(entry) && entry.startTime < lastEnd));
  return {
    problem: `Expected a finished step '${name}' in the journal of the run, but there is none: without a step, a failed run goes on behind its last one`,
  };
}

/**
 * For format 0: leaves out the trailing failures, with which a replay would only fail again. A failure stays if a kept entry began after
 * it, because the handler has then acted on it and that entry depends on it.
 */
function withoutFinalFailures<E extends Settled>(settled: readonly E[]): readonly E[] {
  const kept: E[] = [];
  let lastStart = Number.NEGATIVE_INFINITY;
  for (const entry of settled.toReversed()) {
    if (entry.isFailed && lastStart < entry.endTime && !hasLostRace(entry)) continue;
    kept.push(entry);
    lastStart = Math.max(lastStart, entry.startTime);
  }
  return kept.reverse();
}
