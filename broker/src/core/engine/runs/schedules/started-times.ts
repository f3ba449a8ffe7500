/** Remembers which occurrences ("times") of a schedule have started a run, as a bounded list of time spans, so that none starts twice. */
import type { Recurrence } from '../../../model/time/recurrence.ts';
import type { ScheduleProgress } from '../../../protocol/values/schedule.ts';

type Spans = ScheduleProgress['started'];
type Span = Spans[number];

/** Above this, the two spans with the shortest gap are joined. The times in the gap then count as started, which errs on the safe side. */
export const SPANS_MAX = 50;

export function hasStarted(spans: Spans, timeMs: number): boolean {
  return spans.some(({ fromMs, toMs }) => fromMs <= timeMs && timeMs <= toMs);
}

/** Adds a span, and joins it with its neighbors unless an occurrence that has not started lies between them. */
export function withSpan(spans: Spans, added: Span, next: Recurrence): Spans {
  const before = spans.filter(({ toMs }) => toMs < added.fromMs);
  const after = spans.filter(({ fromMs }) => fromMs > added.toMs);
  const joined = [added, ...spans.slice(before.length, spans.length - after.length)];
  if (before.length > 0 && next((before.at(-1) as Span).toMs) >= added.fromMs) joined.push(...before.splice(-1));
  if (after.length > 0 && next(added.toMs) >= (after[0] as Span).fromMs) joined.push(...after.splice(0, 1));
  const all = [...before, spanOver(joined), ...after];
  if (all.length <= SPANS_MAX) return all;
  const gaps = all.slice(1).map(({ fromMs }, index) => fromMs - (all[index] as Span).toMs);
  const shortest = gaps.indexOf(Math.min(...gaps));
  return all.toSpliced(shortest, 2, spanOver(all.slice(shortest, shortest + 2)));
}

function spanOver(spans: Spans): Span {
  return { fromMs: Math.min(...spans.map(({ fromMs }) => fromMs)), toMs: Math.max(...spans.map(({ toMs }) => toMs)) };
}
