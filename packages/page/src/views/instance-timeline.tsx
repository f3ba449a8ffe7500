/** An instance as bars on a time axis. Each row opens its details, and the arrow keys move among the rows. */

import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { link } from '../address.ts';
import { brokerNowMs } from '../broker-clock.ts';
import { useElements } from '../elements.ts';
import { Mark } from '../parts/state.tsx';
import { duration, t } from '../words.ts';
import { Axis, Bars, Legend } from './instance-bars.tsx';
import type { Details } from './instance-data.ts';
import { spanOf, type TimelineRow } from './instance-job-rows.ts';
import { Progress, RowDetails } from './instance-row-details.tsx';
import { flattened, type Line, linesOf, matching, rowsOf, SIBLINGS_MAX } from './instance-rows.ts';
import { longPauses, type Piece, type Span, scaleOf } from './instance-scale.ts';
import './instance-timeline.css';

/** Rows that one click reveals. */
const REVEALED_AT_ONCE = 100;
/** Characters of a note or an error in a row. The details have all. */
const NOTE_LENGTH_MAX = 300;
/** Levels that are indented. */
const DEPTH_MAX = 6;
/** How often the bars of a running instance grow, ms. */
const TICK_MS = 1_000;

function useNow(isLive: boolean): number {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = isLive ? setInterval(() => tick(Date.now()), TICK_MS) : undefined;
    return () => clearInterval(timer);
  }, [isLive]);
  return brokerNowMs();
}

function moveFocus(event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void {
  const all = [...(event.currentTarget.closest('ol')?.querySelectorAll<HTMLElement>('.cells') ?? [])];
  const at = all.indexOf(event.currentTarget);
  const next = { ArrowDown: all[at + 1], ArrowUp: all[at - 1], Home: all[0], End: all.at(-1) }[event.key];
  if (next === undefined) return;
  event.preventDefault();
  next.focus();
}

/** What all lines share. */
interface View {
  readonly scale: readonly Piece[];
  readonly whole: Span;
  /** The line that the tab key reaches. */
  readonly currentId: string | undefined;
  readonly openId: string | undefined;
  /** Whether rows are missing, so that those which are left out cannot be counted. */
  readonly isCut: boolean;
  focus(id: string): void;
  open(id: string | undefined): void;
  fold(id: string, isFolded: boolean): void;
  reveal(rows: readonly TimelineRow[]): void;
  zoom(span: Span): void;
}

const idOf = (line: Line): string => ('row' in line ? line.row : line.hidden[0])?.id ?? '';

function RowLine({ row, isFolded, view }: { readonly row: TimelineRow; readonly isFolded: boolean; readonly view: View }): JSX.Element {
  const { id, name, what, state, from, to, children, note, error, progress, calledKey } = row;
  const [isOpen, tabIndex] = [view.openId === id, view.currentId === id ? 0 : -1];
  const onKeyDown: typeof moveFocus = (event) => {
    if (event.key === 'ArrowLeft' || event.key === 'ArrowRight') view.fold(id, event.key === 'ArrowLeft');
    moveFocus(event);
  };
  return (
    <>
      <div class="line">
        {children.length > 0 && (
          <button
            type="button"
            class="fold"
            tabIndex={-1}
            aria-expanded={!isFolded}
            aria-label={t('Rows inside {name}', { name })}
            onClick={() => view.fold(id, !isFolded)}
          />
        )}
        <button
          type="button"
          class="cells"
          tabIndex={tabIndex}
          aria-expanded={isOpen}
          onFocus={() => view.focus(id)}
          onKeyDown={onKeyDown}
          onClick={() => view.open(isOpen ? undefined : id)}
        >
          <span class="label">
            <Mark state={state} />
            <b>{name}</b> {what !== '' && <small>{what}</small>}{' '}
            <span class="hidden">{t('{state}, from {start}', { state: t(state), start: duration(from - view.whole.from) })}, </span>
            <span class="dim">{note?.slice(0, NOTE_LENGTH_MAX)}</span>{' '}
          </span>
          <Bars segments={row.segments} scale={view.scale} />
          <span class="took">{duration(Math.min(to, view.whole.to) - from)}</span>{' '}
          {error && <span class="more bad">{error.slice(0, NOTE_LENGTH_MAX)}</span>}
          {progress && !Number.isFinite(to) && <Progress progress={progress} />}
        </button>
        {calledKey !== undefined && (
          <a class="onward" tabIndex={tabIndex} href={link(`/instances/${calledKey}`)} aria-label={`${t('Open the call')}: ${name}`}>
            →
          </a>
        )}
      </div>
      {isOpen && <RowDetails row={row} nowMs={view.whole.to} onZoom={() => view.zoom({ from, to })} />}
    </>
  );
}

function HiddenLine({ rows, view }: { readonly rows: readonly TimelineRow[]; readonly view: View }): JSX.Element {
  const id = rows[0]?.id ?? '';
  return (
    <div class="line">
      <button
        type="button"
        class="cells left-out"
        tabIndex={view.currentId === id ? 0 : -1}
        onFocus={() => view.focus(id)}
        onKeyDown={moveFocus}
        onClick={({ currentTarget }) => {
          // This button goes away, and the row that takes its place gets the focus.
          const item = currentTarget.closest('li');
          view.reveal(rows.slice(0, REVEALED_AT_ONCE));
          requestAnimationFrame(() => item?.querySelector<HTMLElement>('.cells')?.focus());
        }}
      >
        <span class="label">{view.isCut ? t('Show more') : t('Show more: {n} left out', { n: rows.length })}</span>
        <Bars segments={rows.flatMap(({ segments }) => segments)} scale={view.scale} />
      </button>
    </div>
  );
}

/** The lines, with what the reader has opened, folded and revealed. */
function Lines({
  rows,
  find,
  ...shared
}: Pick<View, 'scale' | 'whole' | 'isCut' | 'zoom'> & { readonly rows: readonly TimelineRow[]; readonly find: string }): JSX.Element {
  const [folded, setFolded] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [revealed, setRevealed] = useState<ReadonlySet<string>>(new Set());
  const [focusedId, focus] = useState<string>();
  const [openId, open] = useState<string>();
  const lines = useMemo(() => {
    // A row that is being read stays while others arrive.
    const kept = new Set([...revealed, openId ?? '']);
    return linesOf(find === '' ? rows : matching(rows, find), { folded, revealed: kept, unfoldsAll: find !== '' });
  }, [rows, find, folded, revealed, openId]);
  const ids = lines.map(idOf);
  const view: View = {
    ...shared,
    currentId: ids.find((id) => id === focusedId) ?? ids[0],
    openId,
    focus,
    open,
    fold: (id, isFolded) => setFolded(new Map([...folded, [id, isFolded]])),
    reveal: (some) => setRevealed(new Set([...revealed, ...some.map(({ id }) => id)])),
  };
  if (lines.length === 0) return <p class="dim">{find === '' ? t('Nothing has run yet.') : t('No row has this text.')}</p>;
  return (
    <ol aria-describedby="timeline-keys">
      {lines.map((line) => (
        <li key={idOf(line)} aria-level={line.depth + 1} style={{ '--depth': Math.min(line.depth, DEPTH_MAX) }}>
          {'row' in line ? <RowLine row={line.row} isFolded={line.isFolded} view={view} /> : <HiddenLine rows={line.hidden} view={view} />}
        </li>
      ))}
    </ol>
  );
}

interface TimelineProps {
  readonly details: Details;
  readonly isJob: boolean;
  /** Undefined: no more can be read. */
  readonly onReadMore: (() => void) | undefined;
}

export function Timeline({ details, isJob, onReadMore }: TimelineProps): JSX.Element {
  const { processDefinitionKey, startDate, endDate, isEndUnknown } = details.instance;
  const model = useElements(isJob ? [] : [processDefinitionKey]).get(processDefinitionKey);
  const rows = useMemo(() => rowsOf(details, model, isJob), [details, model, isJob, t('job')]);
  const all = useMemo(() => flattened(rows), [rows]);
  const [find, setFind] = useState('');
  const [zoomed, zoom] = useState<Span>();
  const [shortens, setShortens] = useState(true);
  const isLive = endDate === null && !isEndUnknown;
  const nowMs = useNow(isLive);
  const segments = all.flatMap((row) => row.segments);
  const { from, to } = spanOf(startDate, endDate);
  // The clock of a partition's leader may be ahead of that of the broker that answers.
  const latest = segments.reduce((last, one) => Math.max(last, Number.isFinite(one.to) ? one.to : one.from), from + 1);
  const whole = { from, to: Math.max(latest, isLive ? nowMs : 0, endDate === null ? 0 : to) };
  const shown = zoomed === undefined ? whole : { from: zoomed.from, to: Math.max(zoomed.from + 1, Math.min(zoomed.to, whole.to)) };
  const busy = segments.filter(({ kind }) => kind === 'running' || kind === 'failed');
  // Elements that are not loaded may have run in what looks like a pause.
  const pauses = details.isCut.elements ? [] : longPauses(shown, segments, busy);
  const scale = scaleOf(shown, shortens ? pauses : []);
  const isCut = details.isCut.elements || details.isCut.entries || details.isCut.phases;
  return (
    <section class="card timeline" aria-labelledby="timeline">
      <div class="row">
        <h2 id="timeline">{t('Timeline')}</h2>
        <Legend kinds={new Set(segments.map(({ kind }) => kind))} />
        {zoomed !== undefined && (
          <button type="button" onClick={() => zoom(undefined)}>
            {t('Show the whole run')}
          </button>
        )}
        {pauses.length > 0 && (
          <label>
            <input type="checkbox" checked={shortens} onChange={() => setShortens(!shortens)} /> {t('Shorten long pauses')}
          </label>
        )}
        {all.length > SIBLINGS_MAX && (
          <input
            type="search"
            aria-label={t('Find a row')}
            placeholder={t('Find a row')}
            onInput={(event) => setFind(event.currentTarget.value)}
          />
        )}
      </div>
      <p id="timeline-keys" hidden>
        {t('Up and down move among the rows, left and right fold them, and Enter opens the details.')}
      </p>
      <Axis scale={scale} />
      <Lines rows={rows} find={find.trim()} scale={scale} whole={whole} isCut={isCut} zoom={zoom} />
      {isCut && (
        <p class="dim cut">
          {t('This run is long. The timeline has {n} rows: its beginning, its end, and some that are active or stopped.', {
            n: all.length,
          })}{' '}
          {onReadMore !== undefined && (
            <button type="button" class="plain" onClick={onReadMore}>
              {t('Load more')}
            </button>
          )}
        </p>
      )}
    </section>
  );
}
