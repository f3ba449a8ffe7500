/** All that is known of one row of a timeline, and the progress and the log of a job. */

import { type ComponentChildren, Fragment, type JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { hasForm } from '../../../../broker/src/core/protocol/entry-values.ts';
import { link } from '../address.ts';
import { type Item, search } from '../api.ts';
import type { Text } from '../chinese.ts';
import { JobTrace } from '../parts/explanation.tsx';
import { Json } from '../parts/json.tsx';
import { StateWord } from '../parts/state.tsx';
import { useAnswer } from '../use-answer.ts';
import { clock, count, duration, t } from '../words.ts';
import { KIND_WORDS } from './instance-bars.tsx';
import type { TimelineRow } from './instance-job-rows.ts';

/** Log lines that are read at first, and at most: a job keeps no more. */
const LINES = 100;
const LINES_MAX = 1_000;
/** Local variables of an element that are shown. */
const VARIABLES_MAX = 50;
/** Pixels from its end within which a log follows new lines. */
const FOLLOWS_WITHIN = 40;

/** `2026-12-24 14:03:22.117`, in the zone of the browser. */
function exactTime(date: number | string): string {
  const at = new Date(date);
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().replace('T', ' ').slice(0, -1);
}

export type Reported = Pick<Item<'jobProgress'>, 'done' | 'of' | 'message'>;

export function Progress({ progress: { done, of, message } }: { readonly progress: Reported }): JSX.Element | null {
  if (done === null) return null;
  return (
    <span class="more job-progress">
      {of !== null && <progress value={done} max={of} aria-hidden="true" />}
      {of === null ? count(done) : t('{done} of {all}', { done, all: of })} <span class="dim">{message}</span>
    </span>
  );
}

interface LogProps {
  readonly jobKey: string;
  /** Default: all. */
  readonly attempt?: number | undefined;
  readonly droppedCount?: number | undefined;
}

/** The latest lines. Shows nothing if there are none. */
export function JobLog({ jobKey, attempt, droppedCount = 0 }: LogProps): JSX.Element | null {
  const [limit, setLimit] = useState(LINES);
  const { value } = useAnswer(`${jobKey} ${attempt} ${limit}`, () =>
    search('jobLogs', { filter: { jobKey, attempt }, sort: [{ field: 'lineKey', order: 'DESC' }], page: { limit } }),
  );
  const [box, follows] = [useRef<HTMLDivElement>(null), useRef(true)];
  useLayoutEffect(() => {
    if (follows.current) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [value]);
  if (value === undefined || value.items.length === 0) return null;
  const lines = value.items.toReversed();
  const hasAttempts = attempt === undefined && lines.some((line) => line.attempt > 1);
  return (
    <div
      class="job-log"
      role="log"
      aria-live="off"
      aria-label={t('Log')}
      tabIndex={0}
      ref={box}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        follows.current = scrollHeight - scrollTop - clientHeight < FOLLOWS_WITHIN;
      }}
    >
      {droppedCount > 0 && <p class="dim">{t('Lines that were not kept: {n}', { n: droppedCount })}</p>}
      {value.totalItems > lines.length && limit < LINES_MAX && (
        <button type="button" class="plain" onClick={() => setLimit(LINES_MAX)}>
          {t('Show earlier lines')}
        </button>
      )}
      {lines.map((line, index) => (
        <div key={line.lineKey}>
          {hasAttempts && line.attempt !== lines[index - 1]?.attempt && <p>{t('Attempt {number}', { number: line.attempt })}</p>}
          <code class={{ INFO: '', WARN: 'warning', ERROR: 'bad' }[line.level]}>
            <time class="dim" title={exactTime(line.time)}>
              {exactTime(line.time).slice(-12)}
            </time>{' '}
            {line.level.padEnd(5)} {line.message}
          </code>
        </div>
      ))}
    </div>
  );
}

function Fact({ name, children }: { readonly name: Text; readonly children: ComponentChildren }): JSX.Element | null {
  if (children === undefined || children === null || children === false || children === '') return null;
  return (
    <>
      <dt>{t(name)}</dt>
      <dd>{children}</dd>
    </>
  );
}

/**
 * The time that a row has spent in each state, as text. The `waiting` segment spans the whole row, so the other segments are subtracted
 * from it.
 */
function sharesOf({ segments }: TimelineRow, nowMs: number): string {
  const sumOf = (has: (kind: string) => boolean): number =>
    segments.reduce((sum, { kind, from, to }) => sum + (has(kind) ? Math.min(to, nowMs) - from : 0), 0);
  return Object.entries(KIND_WORDS)
    .map(([kind, word]) => [word, sumOf((one) => one === kind) - (kind === 'waiting' ? sumOf((one) => one !== kind) : 0)] as const)
    .filter(([, ms]) => ms > 0)
    .map(([word, ms]) => `${t(word)} ${duration(ms)}`)
    .join(' · ');
}

function LocalVariables({ scopeKey }: { readonly scopeKey: string }): JSX.Element {
  // A search for variables needs the key of their process instance, so the element is looked up first.
  const { value } = useAnswer(scopeKey, async () => {
    const [element] = (await search('elementInstances', { filter: { elementInstanceKey: scopeKey } })).items;
    if (element === undefined) return [];
    const filter = { processInstanceKey: element.processInstanceKey, scopeKey };
    return (await search('variables', { filter, sort: [{ field: 'name' }], page: { limit: VARIABLES_MAX } })).items;
  });
  return (
    <>
      {value?.map(({ name, value: json, isTruncated }) => (
        <Fragment key={name}>
          <dt>
            <code>{name}</code>
          </dt>
          <dd>
            <Json text={json} isCut={isTruncated} />
          </dd>
        </Fragment>
      ))}
    </>
  );
}

function EntryFacts({ entry }: { readonly entry: Item<'journalEntries'> }): JSX.Element {
  // The value of any other failure only tells workers whether another try follows.
  const hasResult = entry.state !== 'FAILED' || entry.failureType === 'BpmnError';
  return (
    <>
      <Fact name="Message">{entry.kind === 'WAIT' && entry.target}</Fact>
      <Fact name="Correlation key">
        {entry.kind === 'WAIT' && !hasForm(entry, 'RECEIVE') && !hasForm(entry, 'MESSAGE') && entry.correlationKey}
      </Fact>
      <Fact name="Due">{entry.dueDate && clock(entry.dueDate)}</Fact>
      <Fact name="Result">{hasResult && entry.value && <Json text={entry.value} isCut={entry.isValueCut} isIndented />}</Fact>
    </>
  );
}

interface RowDetailsProps {
  readonly row: TimelineRow;
  readonly nowMs: number;
  readonly onZoom: () => void;
}

export function RowDetails({ row, nowMs, onZoom }: RowDetailsProps): JSX.Element {
  const { state, from, to, job, attempt, entry, incidents = [], progress, calledKey, elementInstanceKey } = row;
  const errors = incidents.length > 0 ? incidents.map(({ errorMessage, errorType }) => errorMessage || errorType).join('\n\n') : row.error;
  return (
    <div class="row-details">
      <dl>
        <Fact name="State">
          <StateWord state={state} />
        </Fact>
        <Fact name="Started">{exactTime(from)}</Fact>
        <Fact name="Ended">{Number.isFinite(to) && exactTime(to)}</Fact>
        <Fact name="Duration">{job && sharesOf(row, nowMs)}</Fact>
        <Fact name="Job type">{job && !attempt && <a href={link('/jobs', { type: job.type })}>{job.type}</a>}</Fact>
        <Fact name="Worker">{attempt?.workers.join(', ') ?? job?.worker}</Fact>
        <Fact name="Progress">{progress && progress.done !== null && <Progress progress={progress} />}</Fact>
        <Fact name="Called">{calledKey && <a href={link(`/instances/${calledKey}`)}>{entry?.target ?? row.note}</a>}</Fact>
        {entry && <EntryFacts entry={entry} />}
        <Fact name="Error">
          {errors && (
            <pre class="bad" tabIndex={0}>
              {errors}
            </pre>
          )}
        </Fact>
        {elementInstanceKey !== undefined && <LocalVariables scopeKey={elementInstanceKey} />}
      </dl>
      {job && attempt?.isLastFailure && <JobTrace jobKey={job.jobKey} message={job.errorMessage ?? ''} />}
      {job && <JobLog jobKey={job.jobKey} attempt={attempt?.number} droppedCount={progress?.droppedLineCount} />}
      <p>
        <button type="button" class="plain" onClick={onZoom}>
          {t('Zoom to this row')}
        </button>
      </p>
    </div>
  );
}
