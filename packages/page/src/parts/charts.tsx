/**
 * The charts over time for everything, for one process or for one job type. The URL's parameter `range` says how far back they go. `from`
 * and `to` are the time window that the user has selected in them, by which the lists below the charts are filtered (`time-window.ts`).
 */

import type { JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import { go, link, type Query } from '../address.ts';
import { statistics } from '../api.ts';
import { brokerNowMs } from '../broker-clock.ts';
import { ANY_TIME, dateText, hasWindow, RANGES, type Range, windowText } from '../time-window.ts';
import { useAnswer } from '../use-answer.ts';
import { duration, minute, t } from '../words.ts';
import { Chart, type Course, type Pointed, type Span, spanOf, windowOf } from './chart.tsx';
import { CHART_KINDS, type ChartKind, figureText, type Interval } from './chart-kinds.ts';
import './charts.css';

/** Shortest time between two queries, ms. An interval is at least a minute long. */
const PAUSE_MS = 3_000;
const [HOUR, , DAY, , MONTH] = RANGES;

interface Subject {
  readonly processDefinitionId?: string | undefined;
  readonly jobType?: string | undefined;
  readonly tenantId?: string | undefined;
}

interface Shown extends Course {
  readonly range: Range;
}

async function courseOf(subject: Subject, range: Range): Promise<Shown> {
  const { ms, resolutionMs } = range;
  const end = (): number => (Math.floor(brokerNowMs() / resolutionMs) + 1) * resolutionMs;
  const until = async (toMs: number): Promise<Shown> => {
    const intervals = await statistics('overTime', { ...subject, from: dateText(toMs - ms), to: dateText(toMs), resolutionMs });
    return { range, fromMs: toMs - ms, resolutionMs, intervals };
  };
  const course = await until(end());
  // This answer may be the first to tell the broker's time. If that has moved the end of the range, ask again.
  return course.fromMs + ms === end() ? course : await until(end());
}

function isBusy(interval: Interval): boolean {
  return Object.values(interval).some((figure) => typeof figure === 'number' && figure > 0);
}

/** Loads the time series. Without a `range` it covers the last day, or the last hour if all activity was in that hour. */
async function shownCourse(subject: Subject, range: Range | undefined): Promise<Shown> {
  const course = await courseOf(subject, range ?? DAY);
  const isYoung = !course.intervals.slice(0, 1 - HOUR.ms / DAY.resolutionMs).some(isBusy) && course.intervals.some(isBusy);
  return range === undefined && isYoung ? await courseOf(subject, HOUR) : course;
}

/** The range that the URL names, or else the shortest one that contains the URL's time window. */
function rangeOf({ range, from }: Query): Range | undefined {
  const named = RANGES.find(({ name }) => name === range);
  return named ?? (from === undefined ? undefined : (RANGES.find(({ ms }) => brokerNowMs() - ms <= Date.parse(from)) ?? MONTH));
}

/** The intervals that overlap the URL's time window. */
function chosenIn({ fromMs, resolutionMs, intervals }: Course, query: Query): Span | undefined {
  const placeOf = (date: string): number => (Date.parse(date) - fromMs) / resolutionMs;
  const { from, to } = query;
  const first = from === undefined ? 0 : Math.max(0, Math.floor(placeOf(from)));
  const end = to === undefined ? intervals.length : Math.min(intervals.length, Math.ceil(placeOf(to)));
  return hasWindow(query) && first < end ? [first, end] : undefined;
}

/** All figures as text, the latest first. It is made when it is opened. */
function FigureTable({ kinds, course }: { readonly kinds: readonly ChartKind[]; readonly course: Course }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const columns = kinds.flatMap((kind) => kind.lines.map((line) => ({ kind, line, id: `${kind.title} ${line.name}` })));
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{t('Show as a table')}</summary>
      {isOpen && (
        <div class="chart-table" role="region" tabIndex={0} aria-label={t('Figures of the charts')}>
          <table>
            <thead>
              <tr>
                <th>{t('Time')}</th>
                {columns.map(({ kind, line, id }) => (
                  <th key={id} class="number">
                    <div>{t(kind.title)}</div> {t(line.name)}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {course.intervals.toReversed().map((interval) => (
                <tr key={interval.time}>
                  <th scope="row">{minute(interval.time)}</th>
                  {columns.map(({ kind, line, id }) => (
                    <td key={id} class="number">
                      {figureText(kind, line.figureOf([interval]))}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </details>
  );
}

/** Says which time the figures are of. */
function Caption({
  course,
  pointed,
  query,
}: {
  readonly course: Shown;
  readonly pointed: Pointed | undefined;
  readonly query: Query;
}): JSX.Element {
  if (pointed !== undefined) return <span>{windowText(windowOf(course, spanOf(pointed)))}</span>;
  if (!hasWindow(query))
    return (
      <span class="dim">{t('{range}, in steps of {step}', { range: t(course.range.sentence), step: duration(course.resolutionMs) })}</span>
    );
  const chosen = chosenIn(course, query);
  // Figures are of whole intervals, and only of those in the range.
  const counted = windowOf(course, chosen ?? [0, course.intervals.length]);
  const isAsCounted = (end: 'from' | 'to'): boolean => Date.parse(query[end] ?? counted.to) === Date.parse(counted[end]);
  const isExact = chosen !== undefined && isAsCounted('from') && isAsCounted('to');
  return (
    <>
      <span>{windowText(query)}</span>
      {!isExact && <span class="dim">{t('The charts count {time}.', { time: windowText(counted) })}</span>}
      <a href={link(location.pathname, { ...query, ...ANY_TIME })}>{t('Clear the time')}</a>
    </>
  );
}

export function Charts({ query, ...subject }: Subject & { readonly query: Query }): JSX.Element {
  const range = rangeOf(query);
  const { value: course, problem } = useAnswer(JSON.stringify([subject, range?.name]), () => shownCourse(subject, range), PAUSE_MS);
  const [pointed, point] = useState<Pointed>();
  const helpId = useId();
  if (problem !== undefined) return <p class="dim">{t('There are no charts: {why}', { why: problem })}</p>;
  const kinds = CHART_KINDS[subject.jobType === undefined ? (subject.processDefinitionId === undefined ? 'all' : 'process') : 'jobType'];
  const choose = (span: Span | undefined): void => {
    if (course !== undefined)
      go(link(location.pathname, { ...query, range: course.range.name, ...(span ? windowOf(course, span) : ANY_TIME) }));
  };
  const shared = { course, chosen: course && chosenIn(course, query), pointed, point, choose, helpId };
  const incomplete = course?.intervals.findLastIndex(({ isIncomplete }) => isIncomplete === true) ?? -1;
  return (
    <section class="charts">
      <div class="lead">
        <h2>{t('Activity')}</h2>
        <span class="chart-caption">{course !== undefined && <Caption course={course} pointed={pointed} query={query} />}</span>
        <nav class="segments right" aria-label={t('Time of the charts')}>
          {RANGES.map(({ name, word }) => (
            <a
              key={name}
              href={link(location.pathname, { ...query, range: name })}
              aria-current={name === (range ?? course?.range)?.name ? 'true' : undefined}
            >
              {t(word)}
            </a>
          ))}
        </nav>
      </div>
      <div class={`chart-grid of-${kinds.length}`}>
        {kinds.map((kind) => (
          <Chart key={kind.title} kind={kind} {...shared} />
        ))}
      </div>
      {course !== undefined && incomplete >= 0 && (
        <p class="warning">{t('Figures before {time} may be incomplete.', { time: minute(windowOf(course, [0, incomplete + 1]).to) })}</p>
      )}
      <div class="chart-notes">
        <p id={helpId}>
          {t('Drag over a chart to list what happened then.')}{' '}
          <span class="chart-keys">{t('Keys: arrows move, Shift with arrows selects, Enter applies, Escape clears.')}</span>
        </p>
        {course !== undefined && <FigureTable kinds={kinds} course={course} />}
      </div>
    </section>
  );
}
