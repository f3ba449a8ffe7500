/** One chart over time: its figures as text, its lines, and the overlay in which the pointer or the keys select a time window. */
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { dateText, windowText } from '../time-window.ts';
import { t } from '../words.ts';
import { type ChartKind, figureText, type Interval } from './chart-kinds.ts';
import { openPlot, type Plot } from './plot.ts';

/** A time series: consecutive intervals of the same length. */
export interface Course {
  readonly fromMs: number;
  readonly resolutionMs: number;
  readonly intervals: readonly Interval[];
}

/** A range of intervals by index: `first` is included, and `end` is not. */
export type Span = readonly [first: number, end: number];

/** The interval that is pointed at, and that at which a selection has begun. */
export interface Pointed {
  readonly at: number;
  readonly anchor?: number | undefined;
}

export function spanOf({ at, anchor = at }: Pointed): Span {
  return [Math.min(at, anchor), Math.max(at, anchor) + 1];
}

/** The time window of a span, as the URL's parameters `from` and `to`. */
export function windowOf({ fromMs, resolutionMs }: Course, [first, end]: Span): { readonly from: string; readonly to: string } {
  return { from: dateText(fromMs + first * resolutionMs), to: dateText(fromMs + end * resolutionMs) };
}

interface AreaProps {
  readonly kind: ChartKind;
  readonly course: Course;
  /** The intervals of the time window that the URL selects. */
  readonly chosen: Span | undefined;
  readonly pointed: Pointed | undefined;
  /** The id of the text that explains the keys. */
  readonly helpId: string;
  readonly point: (pointed: Pointed | undefined) => void;
  /** Selects a time window; undefined clears the selection. */
  readonly choose: (span: Span | undefined) => void;
}

/** By how many intervals a key moves. */
const MOVES: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
  PageDown: -10,
  PageUp: 10,
  Home: Number.NEGATIVE_INFINITY,
  End: Number.POSITIVE_INFINITY,
};

/** For a screen reader it is a slider over the times, which tells the figures of each. */
function Area({ kind, course, chosen, pointed, helpId, point, choose }: AreaProps): JSX.Element {
  const { length } = course.intervals;
  const within = (place: number): number => Math.max(0, Math.min(length - 1, place));
  const present = pointed ?? { at: length - 1 };
  const placeOf = ({ clientX, currentTarget }: PointerEvent): number => {
    const { left, width } = (currentTarget as HTMLElement).getBoundingClientRect();
    return within(Math.floor(((clientX - left) / width) * length));
  };
  // Events of a pointer can come faster than the page is drawn.
  const anchor = useRef<number | undefined>(undefined);
  const release = (): void => {
    anchor.current = undefined;
    point(undefined);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const move = MOVES[event.key];
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    if (move !== undefined) point({ at: within(present.at + move), anchor: event.shiftKey ? (present.anchor ?? present.at) : undefined });
    else if (event.key === 'Enter' || event.key === 'Escape') {
      choose(event.key === 'Enter' ? spanOf(present) : undefined);
      point(undefined);
    } else return;
    event.preventDefault();
  };
  const band = ([first, end]: Span): string => `left:${(100 * first) / length}%;width:${(100 * (end - first)) / length}%`;
  const told = course.intervals.slice(...spanOf(present));
  const figures = kind.lines.map((line) => `${t(line.name)} ${figureText(kind, line.figureOf(told))}`);
  return (
    <div
      class="chart-area"
      role="slider"
      tabIndex={0}
      aria-label={t(kind.title)}
      aria-describedby={helpId}
      aria-valuemin={0}
      aria-valuemax={length - 1}
      aria-valuenow={present.at}
      aria-valuetext={[windowText(windowOf(course, spanOf(present))), ...figures].join(t(', '))}
      onKeyDown={onKeyDown}
      onBlur={() => point(undefined)}
      onPointerDown={(event) => {
        if (event.button !== 0) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        anchor.current = placeOf(event);
        point({ at: anchor.current, anchor: anchor.current });
      }}
      onPointerMove={(event) => point({ at: placeOf(event), anchor: anchor.current })}
      onPointerUp={(event) => {
        if (anchor.current !== undefined) choose(spanOf({ at: placeOf(event), anchor: anchor.current }));
        release();
      }}
      onPointerCancel={release}
      onPointerLeave={release}
    >
      {chosen !== undefined && <i class="chosen" style={band(chosen)} />}
      {pointed !== undefined && <i style={band(spanOf(pointed))} />}
    </div>
  );
}

function Lines({ kind, course }: { readonly kind: ChartKind; readonly course: Course | undefined }): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot | undefined>(undefined);
  useLayoutEffect(() => {
    const colours = kind.lines.map(({ colour }) => colour);
    if (container.current !== null) plot.current = openPlot(container.current, colours, kind.isDuration);
    return () => plot.current?.close();
  }, [kind]);
  useLayoutEffect(() => {
    if (course === undefined) return;
    plot.current?.show({ ...course, figures: kind.lines.map((line) => course.intervals.map((interval) => line.figureOf([interval]))) });
  }, [course, kind]);
  return <div ref={container} class="chart-lines" aria-hidden="true" />;
}

/**
 * While `course` is loading, the chart is empty but keeps its size. The figures are those of the intervals that are pointed at, or else of
 * the selected ones, or else of all.
 */
export function Chart({ course, ...props }: Omit<AreaProps, 'course'> & { readonly course: Course | undefined }): JSX.Element {
  const { kind, pointed, chosen } = props;
  const [first, end] = (pointed === undefined ? chosen : spanOf(pointed)) ?? [];
  const figures = useMemo(
    () => kind.lines.map((line) => (course === undefined ? null : line.figureOf(course.intervals.slice(first, end)))),
    [kind, course, first, end],
  );
  return (
    <div class="card chart" role="group" aria-label={t(kind.title)}>
      <h3>{t(kind.title)}</h3>
      <dl>
        {kind.lines.map(({ name, colour }, index) => (
          <div key={name} style={`--colour:var(${colour})`}>
            <dt>{t(name)}</dt>
            <dd>{figureText(kind, figures[index] ?? null)}</dd>
          </div>
        ))}
      </dl>
      <div class="chart-plot">
        <Lines kind={kind} course={course} />
        {course !== undefined && <Area {...props} course={course} />}
      </div>
    </div>
  );
}
