/**
 * The row type of an instance's timeline (a Gantt chart), and the rows for one job: its attempts, and within them the durable steps,
 * sleeps, waits and calls of its handler. They are built from the job's *phases* (periods of running, sleeping or backing off) and from the
 * *entries* of its journal, one for each step, sleep, wait or call.
 */
import { hasForm } from '../../../../broker/src/core/protocol/entry-values.ts';
import type { Item } from '../api.ts';
import type { Text } from '../chinese.ts';
import { labelled } from '../parts/json.tsx';
import { type ShownState, stateOfJob } from '../parts/state.tsx';
import { headOf } from '../trace-in-message.ts';
import { clock, t } from '../words.ts';
import type { Span } from './instance-scale.ts';

/** The history keeps no more phases of a job. */
const JOB_PHASES_MAX = 2_000;

type Job = Item<'jobs'>;
type Phase = Item<'jobPhases'>;
type Entry = Item<'journalEntries'>;

/** In the order in which they are drawn over each other. `other`: time that is none of the rest, or unknown. */
export const KINDS = ['other', 'waiting', 'sleeping', 'backoff', 'incident', 'running', 'failed'] as const;
export type Kind = (typeof KINDS)[number];

/** `to` is infinite while it lasts. */
export interface Segment extends Span {
  readonly kind: Kind;
}

export interface TimelineRow extends Span {
  /** Stays the same while the instance runs. */
  readonly id: string;
  readonly name: string;
  /** What it is, such as `sleep`. */
  readonly what: string;
  readonly state: ShownState;
  readonly segments: readonly Segment[];
  readonly children: readonly TimelineRow[];
  readonly note?: string | undefined;
  readonly error?: string | undefined;
  readonly progress?: Item<'jobProgress'> | undefined;
  readonly calledKey?: string | undefined;
  /** What its details are about. */
  readonly job?: Job | undefined;
  readonly attempt?: Attempt;
  readonly entry?: Entry;
  readonly elementInstanceKey?: string;
  readonly incidents?: readonly Item<'incidents'>[];
}

export interface Attempt {
  readonly number: number;
  readonly workers: readonly string[];
  /** Whether this is the job's last failed attempt, the only one whose stack trace is stored. */
  readonly isLastFailure: boolean;
}

export function spanOf(start: string, end: string | null): Span {
  return { from: Date.parse(start), to: end === null ? Number.POSITIVE_INFINITY : Date.parse(end) };
}

/** A past phase, or the last one. */
type Part = Pick<Phase, 'phase' | 'attempt' | 'outcome' | 'worker' | 'errorMessage'> & Span;

const FAILURES: ReadonlySet<Phase['outcome']> = new Set(['FAILED', 'TIMED_OUT', 'ERROR_THROWN']);

function partsOf(job: Job, phases: readonly Phase[]): Part[] {
  const parts: Part[] = phases.map((phase) => ({ ...phase, ...spanOf(phase.startTime, phase.endTime) }));
  const { phase, phaseStartTime, endTime, attempt, worker, state } = job;
  const last = { attempt, worker, outcome: null, errorMessage: null };
  const parked = phases.findLast((one, index) => one.outcome === 'PARKED' && index === phases.length - 1);
  if (phase === 'WAITING' || phase === 'STOPPED' || state === 'ERROR_THROWN') return parts;
  if (phaseStartTime) parts.push({ ...last, phase: phase ?? 'RUNNING', ...spanOf(phaseStartTime, endTime) });
  else if (parked !== undefined) parts.push({ ...last, phase: 'SLEEPING', ...spanOf(parked.endTime, endTime) });
  return parts;
}

function segmentOf({ phase, outcome, from, to }: Part): Segment {
  if (phase === 'RUNNING') return { kind: FAILURES.has(outcome) ? 'failed' : 'running', from, to };
  return { kind: phase === 'SLEEPING' ? 'sleeping' : 'backoff', from, to };
}

/** Groups the phases by attempt, each with the sleeps within it and the backoff after it. A delay before the first attempt is left out. */
function byAttempt(parts: readonly Part[]): Part[][] {
  const attempts: Part[][] = [];
  let isOver = true;
  for (const part of parts) {
    if (part.phase === 'RUNNING') {
      if (isOver) attempts.push([]);
      isOver = FAILURES.has(part.outcome);
    }
    attempts.at(-1)?.push(part);
  }
  return attempts;
}

function attemptRow(job: Job, parts: readonly Part[], index: number, isLastFailure: boolean): TimelineRow {
  const runs = parts.filter(({ phase }) => phase === 'RUNNING');
  const [{ from, attempt: number }, last] = [runs[0] as Part, runs.at(-1) as Part];
  const hasFailed = FAILURES.has(last.outcome);
  const workers = [...new Set(runs.map(({ worker }) => worker || t('without a name')))];
  const to = hasFailed ? last.to : spanOf(job.creationTime, job.endTime).to;
  const failure = last.outcome === 'TIMED_OUT' ? t('The lease ended without an answer.') : headOf(last.errorMessage ?? '');
  return {
    id: `${job.jobKey} attempt ${index}`,
    name: t('Attempt {number}', { number }),
    what: '',
    state: hasFailed ? 'failed' : stateOfJob(job),
    from,
    to,
    segments: [{ kind: 'waiting', from, to }, ...parts.map(segmentOf)],
    children: [],
    note: workers.join(', '),
    error: hasFailed ? failure : undefined,
    job,
    attempt: { number, workers, isLastFailure },
  };
}

const ENTRY_WORDS: Readonly<Record<Entry['kind'], Text>> = { STEP: 'step', SLEEP: 'sleep', WAIT: 'wait', CALL: 'call' };
const ENTRY_STATES: Readonly<Record<Entry['state'], ShownState>> = {
  OPEN: 'sleeping',
  COMPLETED: 'completed',
  FAILED: 'failed',
  TIMED_OUT: 'timed out',
  WITHDRAWN: 'cancelled',
};

function entryNote({ state, kind, value, dueDate, target, correlationKey }: Entry): string {
  if (state === 'COMPLETED') return labelled(value ?? '');
  if (state !== 'OPEN') return state === 'FAILED' ? '' : t(ENTRY_STATES[state]);
  const until = dueDate === null ? '' : t('until {time}', { time: clock(dueDate) });
  return [kind === 'WAIT' && !hasForm({ correlationKey }, 'RECEIVE') ? `${target} (${correlationKey})` : target, until]
    .filter(Boolean)
    .join(', ');
}

/** Finds the sleeps that are backoffs between the tries of a step. Such a sleep has the step's name, and follows its failure. */
export function backoffsIn(entries: readonly Entry[]): ReadonlySet<Entry> {
  const latest = new Map<string, Entry>();
  const backoffs = new Set<Entry>();
  for (const entry of entries) {
    const before = latest.get(entry.name);
    if (entry.kind === 'SLEEP' && before?.kind === 'STEP' && before.state === 'FAILED') backoffs.add(entry);
    latest.set(entry.name, entry);
  }
  return backoffs;
}

function entryRow(entry: Entry, isBackoff: boolean): TimelineRow {
  const { entryKey, name, occurrence, kind, state, failureType, failureCode, failureMessage } = entry;
  const span = spanOf(entry.startTime, entry.endTime);
  const ofStep = state === 'FAILED' ? 'failed' : 'running';
  const word = hasForm(entry, 'MESSAGE') ? 'unread message' : ENTRY_WORDS[kind];
  const ofPause = isBackoff ? 'backoff' : 'sleeping';
  return {
    id: entryKey,
    name: occurrence === 1 ? name : `${name} #${occurrence}`,
    what: t(isBackoff ? 'backoff' : word),
    state: ENTRY_STATES[state],
    ...span,
    segments: [{ kind: kind === 'STEP' ? ofStep : ofPause, ...span }],
    children: [],
    note: entryNote(entry),
    error: state === 'FAILED' ? [failureType, failureCode, failureMessage].filter(Boolean).join(': ') : undefined,
    calledKey: entry.calledInstanceKey ?? undefined,
    entry,
  };
}

/** What is known of one job. */
export interface JobFacts {
  readonly job: Job;
  readonly phases: readonly Phase[];
  readonly entries: readonly Entry[];
  /** Whether some phases were not read. */
  readonly isCut: boolean;
  /** Whether a job with a single attempt and no steps still gets a row for that attempt. */
  readonly showsAttempt: boolean;
}

/** The bar of a job, and the rows below it. */
export function jobRows({ job, phases, entries, isCut, showsAttempt }: JobFacts): Pick<TimelineRow, 'segments' | 'children'> {
  const parts = partsOf(job, phases);
  // The time between the known phases counts as waiting for a worker only if no phase is missing.
  const lacksRun = job.state === 'COMPLETED' && !job.phaseStartTime;
  const isWhole = !isCut && !lacksRun && phases.length < JOB_PHASES_MAX && phases.length >= job.failureCount + job.timeoutCount;
  const segments: Segment[] = [{ kind: isWhole ? 'waiting' : 'other', ...spanOf(job.creationTime, job.endTime) }, ...parts.map(segmentOf)];
  const grouped = byAttempt(parts);
  const lastFailure = grouped.findLastIndex((some) => some.some(({ outcome }) => outcome === 'FAILED'));
  const attempts = grouped.map((some, index) => attemptRow(job, some, index, index === lastFailure));
  const backoffs = backoffsIn(entries);
  const steps = entries.filter((entry) => !hasForm(entry, 'EDITION')).map((entry) => entryRow(entry, backoffs.has(entry)));
  const isPlain = attempts.length <= 1 && attempts[0]?.state !== 'failed';
  if (attempts.length === 0 || (isPlain && (steps.length > 0 || !showsAttempt))) return { segments, children: steps };
  // A step is recorded at its end, and the others at their beginning.
  const recordedAt = ({ entry, from, to }: TimelineRow): number => (entry?.kind === 'STEP' ? to : from);
  const stepsOf = Map.groupBy(steps, (step) => attempts.findLast(({ from }) => from <= recordedAt(step)) ?? attempts[0]);
  return { segments, children: attempts.map((attempt) => ({ ...attempt, children: stepsOf.get(attempt) ?? [] })) };
}
