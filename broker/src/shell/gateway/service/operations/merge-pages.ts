/** Merges the pages of schedules that several partitions or clusters have returned into one page. */
import type { ListSchedulesResponse, Schedule } from '@millrace/proto/v1/schedules';
import { scheduleName } from '../../../../core/protocol/values/schedule.ts';
import { first, grouped, type Merge } from './merge.ts';

function nameOf({ tenantId, id }: Schedule): string {
  return scheduleName(tenantId, id);
}

/** The token of the page that follows these schedules. */
export function tokenAfter(schedules: readonly Schedule[]): string {
  return schedules.slice(-1).map(nameOf).join('');
}

/** During a move, two parts can have the same schedule. */
export const mergePages: Merge<ListSchedulesResponse> = (parts, coverage) => {
  const { pageSize } = first(parts);
  const all = grouped<Schedule>(nameOf, first)(
    parts.map((part) => part.schedules),
    coverage,
  );
  const schedules = all.slice(0, pageSize);
  const hasMore = all.length > pageSize || parts.some(({ nextPageToken }) => nextPageToken !== '');
  return {
    schedules,
    nextPageToken: hasMore ? tokenAfter(schedules) : '',
    startTimers: parts.flatMap(({ startTimers }) => startTimers),
    gaps: [...parts.flatMap(({ gaps }) => gaps), ...coverage.gaps],
    pageSize,
  };
};
