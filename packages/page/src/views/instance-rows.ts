/** Turns an instance into the rows of its timeline, and chooses those that are shown. */
import type { Item } from '../api.ts';
import type { Elements } from '../elements.ts';
import { titleOf } from '../instances.ts';
import { busiest, type ShownState, stateOfJob } from '../parts/state.tsx';
import { headOf } from '../trace-in-message.ts';
import { clock, t } from '../words.ts';
import type { Details, ElementInstance } from './instance-data.ts';
import { jobRows, type Kind, type Segment, spanOf, type TimelineRow } from './instance-job-rows.ts';

/** Types of elements that wait by themselves. */
const WAITING_TYPES: ReadonlySet<string> = new Set(['USER_TASK', 'RECEIVE_TASK', 'INTERMEDIATE_CATCH_EVENT', 'EVENT_BASED_GATEWAY']);
/** Types of elements that only say something if they have a name or a problem. */
const MINOR_TYPES = /^(START|END)_EVENT$|^(EXCLUSIVE|PARALLEL|INCLUSIVE)_GATEWAY$/;

/** Builds the rows from the data that was loaded for one instance. */
class Rows {
  readonly #details: Details;
  readonly #model: Elements | undefined;
  readonly #isJob: boolean;
  readonly #inScope;
  readonly #jobs;
  readonly #phases;
  readonly #entries;
  readonly #incidents;
  readonly #progress;
  readonly #called;
  readonly #timers;

  constructor(details: Details, model: Elements | undefined, isJob: boolean) {
    const { instance, elements, jobs, phases, entries, incidents, repaired, progress, called, timers } = details;
    [this.#details, this.#model, this.#isJob] = [details, model, isJob];
    const known = new Set(elements.map(({ elementInstanceKey }) => elementInstanceKey));
    this.#inScope = Map.groupBy(elements, ({ elementInstanceScopeKey: key }) => (known.has(key) ? key : instance.processInstanceKey));
    this.#jobs = Map.groupBy(jobs, ({ elementInstanceKey }) => elementInstanceKey);
    this.#phases = Map.groupBy(phases, ({ jobKey }) => jobKey);
    this.#entries = Map.groupBy(entries, ({ jobKey }) => jobKey);
    this.#incidents = Map.groupBy([...repaired, ...incidents], ({ elementInstanceKey }) => elementInstanceKey);
    this.#progress = new Map(progress.map((one) => [one.jobKey, one]));
    this.#called = new Map(called.map((child) => [child.parentElementInstanceKey, child]));
    this.#timers = new Map(timers.map((timer) => [timer.elementInstanceKey, timer]));
  }

  /** The elements in a scope, and the jobs of its listeners. */
  inside(scopeKey: string, without?: Item<'jobs'>): readonly TimelineRow[] {
    const elements = (this.#inScope.get(scopeKey) ?? []).filter((element) => !this.#isMinor(element));
    const listeners = (this.#jobs.get(scopeKey) ?? []).filter((job) => job !== without);
    return [...elements.map((element) => this.#element(element)), ...listeners.map((job) => this.#job(job))].sort(
      (left, right) => left.from - right.from,
    );
  }

  #isMinor({ type, plainName, elementId, elementInstanceKey: key, state }: ElementInstance): boolean {
    return MINOR_TYPES.test(type) && plainName === elementId && state !== 'ACTIVE' && !this.#incidents.has(key) && !this.#jobs.has(key);
  }

  #job(job: Item<'jobs'>): TimelineRow {
    const { jobKey, type, kind, creationTime, endTime } = job;
    const facts = { job, phases: this.#phases.get(jobKey) ?? [], entries: this.#entries.get(jobKey) ?? [] };
    return {
      id: jobKey,
      name: type,
      what: t(kind.endsWith('_LISTENER') ? 'listener' : 'job'),
      state: stateOfJob(job),
      ...spanOf(creationTime, endTime),
      ...jobRows({ ...facts, isCut: this.#details.isCut.phases, showsAttempt: this.#isJob }),
      progress: this.#progress.get(jobKey),
      job,
    };
  }

  #element(element: ElementInstance): TimelineRow {
    const { elementInstanceKey: key, elementId, type, plainName, startDate, endDate } = element;
    const job = this.#jobs.get(key)?.find(({ kind }) => kind === 'BPMN_ELEMENT');
    const ofJob = job && this.#job(job);
    const children = [...(ofJob?.children ?? []), ...this.inside(key, job)];
    const incidents = this.#incidents.get(key) ?? [];
    const span = spanOf(startDate, endDate);
    const isTimer = this.#model?.get(elementId)?.isTimer === true;
    const ofWait: Kind = isTimer ? 'sleeping' : 'waiting';
    const stops = incidents.map((one): Segment => ({ kind: 'incident', ...spanOf(one.creationTime, one.resolutionTime) }));
    const name = this.#model?.get(elementId.replace('#innerInstance', ''))?.name ?? plainName;
    const pass = this.#details.passes.get(key);
    const active = busiest([ofJob ?? [], children].flat().map(({ state }) => state)) ?? ofWait;
    return {
      id: key,
      name: pass === undefined ? name : `${name} #${pass}`,
      what: this.#isJob ? t('job') : '',
      state: stateOfElement(element, active),
      ...span,
      segments: [...(ofJob?.segments ?? [{ kind: WAITING_TYPES.has(type) ? ofWait : 'other', ...span }]), ...stops],
      children,
      note: this.#note(element, children),
      error: incidentText(incidents.at(-1)),
      progress: ofJob?.progress,
      calledKey: type === 'CALL_ACTIVITY' ? this.#called.get(key)?.processInstanceKey : undefined,
      job,
      elementInstanceKey: key,
      incidents,
    };
  }

  #note({ elementInstanceKey: key, elementId, type }: ElementInstance, children: readonly TimelineRow[]): string | undefined {
    const [called, timer] = [this.#called.get(key), this.#timers.get(key)];
    if (type === 'CALL_ACTIVITY' && called !== undefined) return called.processDefinitionName ?? titleOf(called);
    if (type === 'INTERMEDIATE_CATCH_EVENT' && timer !== undefined) return t('until {time}', { time: clock(timer.dueDate) });
    if (type !== 'MULTI_INSTANCE_BODY') return undefined;
    const { counts, elements } = this.#details;
    if (counts === undefined)
      return t('{done} of {all} completed', { done: children.filter(({ state }) => state === 'completed').length, all: children.length });
    // The counts cover all executions of this activity in the instance, so they can be shown only if this is its only one.
    const isOnly = !elements.some((one) => one.type === type && one.elementId === elementId && one.elementInstanceKey !== key);
    const of = counts.find((one) => one.elementId === elementId);
    return isOnly && of ? t('{done} of {all} completed', { done: of.completed, all: of.completed + of.active + of.canceled }) : undefined;
  }
}

function stateOfElement({ state, hasIncident }: ElementInstance, active: ShownState): ShownState {
  if (state !== 'ACTIVE') return state === 'COMPLETED' ? 'completed' : 'cancelled';
  return hasIncident ? 'incident' : active;
}

function incidentText(incident: Item<'incidents'> | undefined): string | undefined {
  if (incident === undefined) return undefined;
  const { errorMessage, errorType, creationTime, resolutionTime } = incident;
  const error = headOf(errorMessage) || errorType;
  if (resolutionTime === null) return error;
  return t('Stopped from {from} to {to}: {error}', { from: clock(creationTime), to: clock(resolutionTime), error });
}

/** `isJob`: it is an enqueued job. */
export function rowsOf(details: Details, model: Elements | undefined, isJob: boolean): readonly TimelineRow[] {
  const rows = new Rows(details, model, isJob).inside(details.instance.processInstanceKey);
  return details.run?.state === 'FAILED' ? rows.map((row) => ({ ...row, state: 'failed' })) : rows;
}

export function flattened(rows: readonly TimelineRow[]): TimelineRow[] {
  return rows.flatMap((row) => [row, ...flattened(row.children)]);
}

/** The rows that have the text, with those around them. */
export function matching(rows: readonly TimelineRow[], text: string): readonly TimelineRow[] {
  const wanted = text.toLowerCase();
  return rows.flatMap((row) => {
    const children = matching(row.children, text);
    const has = [row.name, row.note, row.error, t(row.state)].some((one) => one?.toLowerCase().includes(wanted));
    return has || children.length > 0 ? [{ ...row, children }] : [];
  });
}

/**
 * Up to so many sibling rows are all shown. With more, only those at both ends are shown, and some that have an error or are still active.
 */
export const SIBLINGS_MAX = 30;
const AT_END = 5;
const NOTABLE_MAX = 10;
/** With more sibling rows than this, each is folded unless it has an error or is still active. */
const UNFOLDED_MAX = 12;

/** A row as it is shown, or some that are left out. */
export type Line = { readonly depth: number } & (
  | { readonly row: TimelineRow; readonly isFolded: boolean }
  | { readonly hidden: readonly TimelineRow[] }
);

/** What the reader has chosen, by the ids of rows. */
export interface Choices {
  readonly folded: ReadonlyMap<string, boolean>;
  /** Rows that are never left out. */
  readonly revealed: ReadonlySet<string>;
  readonly unfoldsAll: boolean;
}

function hasError(row: TimelineRow): boolean {
  return row.error !== undefined || row.state === 'incident' || row.children.some(hasError);
}

export function linesOf(rows: readonly TimelineRow[], choices: Choices, depth = 0): Line[] {
  const stopped = rows.filter(({ state }) => state === 'incident');
  const going = rows.filter(({ to }) => !Number.isFinite(to));
  const troubled = [...new Set([...stopped, ...rows.filter(hasError)])].slice(0, NOTABLE_MAX);
  const notable = new Set([...troubled, ...going.filter(({ state }) => state === 'running').slice(0, AT_END), ...going.slice(0, 1)]);
  const lines: Line[] = [];
  let hidden: TimelineRow[] = [];
  for (const [index, row] of rows.entries()) {
    const isAtEnd = index < AT_END || index >= rows.length - AT_END;
    if (rows.length > SIBLINGS_MAX && !isAtEnd && !notable.has(row) && !choices.revealed.has(row.id)) {
      if (hidden.push(row) === 1) lines.push({ depth, hidden });
      continue;
    }
    hidden = [];
    const isFolded = choices.folded.get(row.id) ?? (!choices.unfoldsAll && rows.length > UNFOLDED_MAX && !notable.has(row));
    lines.push({ depth, row, isFolded }, ...(isFolded ? [] : linesOf(row.children, choices, depth + 1)));
  }
  return lines;
}
