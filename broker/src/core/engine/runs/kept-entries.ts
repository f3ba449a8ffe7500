/** Decides which entries of its journal a run keeps when it is retried. */

import { isProblem, type Problem } from '../../protocol/problem.ts';
import { LOST, RETRIED } from '../../protocol/values/journal.ts';
import type { Entry } from '../state/journals.ts';

type Settled = Pick<Entry, 'kind' | 'name' | 'isFailed' | 'startTime' | 'endTime'> & { readonly failureType: string | null };

type Row = Settled & Pick<Entry, 'occurrence' | 'order' | 'openedAfter'> & { readonly value: string | null };

/** The rows of a journal. `unsettled` are its open entries and the marks of started steps. */
interface RetriedJournal<E> {
  readonly hasFormat: boolean;
  readonly settled: readonly E[];
  readonly unsettled: readonly Pick<Entry, 'openedAfter'>[];
  /** A step may have begun that has no entry. */
  readonly wasCutOff: boolean;
  /** The marks of the failures that have ended the run. */
  readonly causes: readonly Pick<Entry, 'name' | 'occurrence'>[];
  /** Returns a result of `outcomeMarks`. A fan-out that has one counts as a failure. */
  outcomeMarksOf(entry: E): readonly Mark[] | undefined;
}

type Mark = Pick<Entry, 'name' | 'value'>;

export interface Retried<E> {
  /** The settled entries that stay. */
  readonly kept: readonly E[];
  /** New marks KEPT_CHILD. */
  readonly childMarks: readonly Mark[];
}

export function keptEntries<E extends Row>(journal: RetriedJournal<E>, fromStep: string): Retried<E> | Problem {
  // A handler that has failed at something later has accepted the outcomes. In format 2027, the journal says that exactly.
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
  // A loser cannot run again without its race.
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
  // The step that was cut off may have been a compensation. A handler that has come to throw a failure has finished those.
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
    // A sleep of the handler may have the name of the step, too. The pauses between tries begin with the step.
    const isPause = entry.kind === 'SLEEP' && steps.get(entry.name) === entry.openedAfter;
    const isTry = isPause || (steps.has(entry.name) && entry.kind === 'STEP' && entry.value === RETRIED && entry.isFailed);
    // Losers settle right behind their winner.
    if (!isLoser(entry)) isKept = !reopened.has(entry) && !isTry;
    return isKept;
  });
}

/** Such a receive stays as long as the winner of its race. If it were opened again, it would take a message. */
function hasLostRace({ kind, failureType }: Settled): boolean {
  return kind === 'WAIT' && failureType === LOST;
}

/** Whether an entry has this name, and any key. */
export function isNamed(entry: Pick<Entry, 'name'>, name: string): boolean {
  return entry.name === name || entry.name.startsWith(`${name}[`);
}

/** The entries before the first one with this name, and any key. `settled` are in their order. */
function entriesBefore<E extends Settled>(settled: readonly E[], name: string): readonly E[] | Problem {
  const index = settled.findIndex((entry) => isNamed(entry, name));
  const lastEnd = settled[index - 1]?.endTime ?? Number.NEGATIVE_INFINITY;
  if (index >= 0) return settled.filter((entry, at) => at < index || (at > index && hasLostRace(entry) && entry.startTime < lastEnd));
  return {
    problem: `Expected a finished step '${name}' in the journal of the run, but there is none: without a step, a failed run goes on behind its last one`,
  };
}

/**
 * Leaves out the failures after which the handler has begun nothing that it keeps: a replay would only end with them again.
 * One that it has acted on stays, because the later entries depend on it.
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
