/** The time axis of a timeline. It can shorten long pauses, so that steps of milliseconds are visible beside a sleep of weeks. */

/** Milliseconds since 1970. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** A part of the axis. `left` and `width` are shares of its length. */
export interface Piece extends Span {
  readonly left: number;
  readonly width: number;
  readonly isShortened: boolean;
}

const SHORTENED_MAX = 8;
/** A pause is shortened if it is at least this long, and `PAUSE_FACTOR` times as long as all the time that is not shortened. */
const PAUSE_MS_MIN = 1_000;
const PAUSE_FACTOR = 2;
/** The share of the axis of one shortened pause, and of all. */
const PAUSE_WIDTH_MAX = 0.16;
const PAUSES_WIDTH_MAX = 0.56;

/** The spans in which nothing begins, ends or is busy. */
function pausesOf(whole: Span, all: readonly Span[], busy: readonly Span[]): Span[] {
  const inside = all.flatMap(({ from, to }) => [from, to]).filter((moment) => moment > whole.from && moment < whole.to);
  const moments = [whole.from, ...new Set(inside), whole.to].sort((left, right) => left - right);
  const left = busy.toSorted((one, other) => other.from - one.from);
  let busyUntil = whole.from;
  return moments.slice(1).flatMap((to, index) => {
    const from = moments[index] ?? to;
    for (let next = left.at(-1); next !== undefined && next.from <= from; next = left.at(-1))
      busyUntil = Math.max(busyUntil, left.pop()?.to ?? 0);
    return busyUntil > from ? [] : [{ from, to }];
  });
}

/**
 * The pauses that would crowd out everything else, in their order. `all` are the spans of all bars, and `busy` those in which work is done.
 */
export function longPauses(whole: Span, all: readonly Span[], busy: readonly Span[]): readonly Span[] {
  const longest = pausesOf(whole, all, busy)
    .sort((left, right) => right.to - right.from - (left.to - left.from))
    .slice(0, SHORTENED_MAX);
  let [restMs, count] = [whole.to - whole.from, 0];
  for (const [index, { from, to }] of longest.entries()) {
    restMs -= to - from;
    if (restMs > 0 && to - from >= Math.max(PAUSE_MS_MIN, PAUSE_FACTOR * restMs)) count = index + 1;
  }
  return longest.slice(0, count).sort((left, right) => left.from - right.from);
}

/** `whole` is at least a millisecond long. */
export function scaleOf(whole: Span, pauses: readonly Span[]): readonly Piece[] {
  const pauseWidth = Math.min(PAUSE_WIDTH_MAX, PAUSES_WIDTH_MAX / pauses.length);
  const restMs = pauses.reduce((rest, { from, to }) => rest - (to - from), whole.to - whole.from);
  const perMs = (1 - pauseWidth * pauses.length) / restMs;
  const pieces: Piece[] = [];
  const extend = (to: number, isShortened: boolean): void => {
    const { to: from, left, width } = pieces.at(-1) ?? { to: whole.from, left: 0, width: 0 };
    if (to > from) pieces.push({ from, to, left: left + width, width: isShortened ? pauseWidth : (to - from) * perMs, isShortened });
  };
  for (const { from, to } of pauses) {
    extend(from, false);
    extend(to, true);
  }
  extend(whole.to, false);
  return pieces;
}

/** From 0 to 1. A time outside of the axis is at its end. */
export function positionOf(scale: readonly Piece[], ms: number): number {
  const piece = scale.find(({ to }) => ms <= to);
  return piece === undefined ? 1 : piece.left + (piece.width * Math.max(0, ms - piece.from)) / (piece.to - piece.from);
}

const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000];
/** The distances that ticks can have, each with its unit. */
const STEPS = (
  [
    [1, [1, 2, 5, 10, 20, 50, 100, 200, 500]],
    [SECOND, [1, 2, 5, 10, 15, 30]],
    [MINUTE, [1, 2, 5, 10, 15, 30]],
    [HOUR, [1, 2, 3, 6, 12]],
    [DAY, [1, 2, 7, 14, 30, 100, 365, 3_650]],
  ] as const
).flatMap(([unitMs, counts]) => counts.map((count) => ({ unitMs, stepMs: count * unitMs })));

export interface Tick {
  readonly position: number;
  /** Since the beginning of its piece; a whole number of units. */
  readonly offsetMs: number;
  readonly unitMs: number;
  readonly isAfterPause: boolean;
}

/** Round times in the pieces that keep their scale. Each has `room`, a share of the axis, to its right. */
export function ticksOf(scale: readonly Piece[], room: number): readonly Tick[] {
  return scale.flatMap(({ from, to, left, width, isShortened }) => {
    const perMs = width / (to - from);
    const step = STEPS.find(({ stepMs }) => stepMs * perMs >= room);
    if (isShortened || step === undefined) return [];
    const length = Math.max(0, Math.floor((width - room * 0.75) / (step.stepMs * perMs)) + 1);
    return Array.from({ length }, (_, index) => index * step.stepMs).map((offsetMs) => ({
      position: left + offsetMs * perMs,
      offsetMs,
      unitMs: step.unitMs,
      isAfterPause: left > 0,
    }));
  });
}
