/** The axis of a timeline, its bars, and what their patterns mean. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Text } from '../chinese.ts';
import { duration, inUnit, t } from '../words.ts';
import { KINDS, type Kind, type Segment } from './instance-job-rows.ts';
import { type Piece, positionOf, ticksOf } from './instance-scale.ts';

export const KIND_WORDS: Readonly<Record<Exclude<Kind, 'other'>, Text>> = {
  waiting: 'waiting',
  running: 'running',
  sleeping: 'sleeping',
  backoff: 'backing off',
  failed: 'failed',
  incident: 'incident',
};

/** Bars of one kind that are closer than this share of the axis are drawn as one, so a row has at most 300 of each. */
const APART_MIN = 1 / 300;
/** Pixels that a label of the axis needs. */
const LABEL_WIDTH = 72;

function place(left: number, width = 0): Record<string, string> {
  return { left: `${100 * left}%`, width: `${100 * width}%` };
}

interface ScaleProps {
  readonly scale: readonly Piece[];
}

function Pauses({ scale, pixels = 0 }: ScaleProps & { readonly pixels?: number }): JSX.Element {
  const labelOf = ({ from, to, width }: Piece): string => (width * pixels > LABEL_WIDTH / 2 ? duration(to - from) : '');
  return (
    <>
      {scale
        .filter(({ isShortened }) => isShortened)
        .map((piece) => (
          <span key={piece.from} class="pause" style={place(piece.left, piece.width)}>
            {labelOf(piece)}
          </span>
        ))}
    </>
  );
}

export function Axis({ scale }: ScaleProps): JSX.Element {
  const track = useRef<HTMLDivElement>(null);
  const [pixels, setPixels] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setPixels(entry?.contentRect.width ?? 0));
    if (track.current !== null) observer.observe(track.current);
    return () => observer.disconnect();
  }, []);
  return (
    <div class="axis" aria-hidden="true">
      <div class="track" ref={track}>
        <Pauses scale={scale} pixels={pixels} />
        {ticksOf(scale, LABEL_WIDTH / pixels).map(({ position, offsetMs, unitMs, isAfterPause }) => (
          <span key={position} class="tick" style={{ left: `${100 * position}%` }}>
            {isAfterPause && '+'}
            {offsetMs === 0 ? 0 : inUnit(offsetMs, unitMs)}
          </span>
        ))}
      </div>
    </div>
  );
}

export function Bars({ segments, scale }: ScaleProps & { readonly segments: readonly Segment[] }): JSX.Element {
  const [first, last] = [scale[0]?.from ?? 0, scale.at(-1)?.to ?? 0];
  const inside = segments.filter(({ from, to }) => to >= first && from <= last).sort((left, right) => left.from - right.from);
  const bars = KINDS.flatMap((kind) => {
    const joined: { readonly kind: Kind; readonly left: number; right: number }[] = [];
    for (const { from, to } of inside.filter((segment) => segment.kind === kind)) {
      const [left, right, before] = [positionOf(scale, from), positionOf(scale, to), joined.at(-1)];
      if (before !== undefined && left - before.right < APART_MIN) before.right = Math.max(before.right, right);
      else joined.push({ kind, left, right });
    }
    return joined;
  });
  return (
    <span class="track" aria-hidden="true">
      <Pauses scale={scale} />
      {bars.map(({ kind, left, right }, index) => (
        <i key={`${kind} ${index}`} class={kind} style={place(left, right - left)} />
      ))}
    </span>
  );
}

/** Explains the kinds that there are. */
export function Legend({ kinds }: { readonly kinds: ReadonlySet<string> }): JSX.Element {
  return (
    <p class="kinds" aria-hidden="true">
      {Object.entries(KIND_WORDS)
        .filter(([kind]) => kinds.has(kind))
        .map(([kind, word]) => (
          <span key={kind}>
            <span class="track">
              <i class={kind} />
            </span>
            {t(word)}
          </span>
        ))}
    </p>
  );
}
