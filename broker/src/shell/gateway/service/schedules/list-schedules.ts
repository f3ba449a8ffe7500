/** Reads one page of schedules from a partition. */
import { type ListSchedulesRequest, type ListSchedulesResponse, SchedulesService } from '@millrace/proto/v1/schedules';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { scheduleList } from '../../../../core/protocol/values/schedule.ts';
import { expectRecord } from '../context/command-rpc.ts';
import type { QueryRpc } from '../context/query-rpc.ts';
import { tokenAfter } from '../operations/merge-pages.ts';
import { operations } from '../operations/operations.ts';
import { checkedTenant } from '../requests/request-fields.ts';
import { scheduleToWire } from './schedule-messages.ts';

const PAGE_SIZE_DEFAULT = 100;
const PAGE_SIZE_MAX = 500;

export const listSchedules: QueryRpc<ListSchedulesRequest, ListSchedulesResponse> = {
  name: 'v1.ListSchedules',
  operation: operations.listSchedules,
  method: SchedulesService.listSchedules,
  prepare(request, context) {
    const tenantId = request.tenantId && checkedTenant('ListSchedules', request.tenantId, context);
    if (isProblem(tenantId)) return tenantId;
    const pageSize = request.pageSize > 0 ? Math.min(request.pageSize, PAGE_SIZE_MAX) : PAGE_SIZE_DEFAULT;
    const value = scheduleList.codec.complete({ tenantId, pageSize, isFailing: request.onlyFailing, after: request.pageToken });
    return { valueType: 'SCHEDULE_LIST', intent: 'LIST', key: -1, value };
  },
  respond(answer) {
    const record = expectRecord(answer, 'SCHEDULE_LIST');
    if (isProblem(record)) return record;
    const { views, hasMore, pageSize } = record.value;
    const schedules = views.map(scheduleToWire);
    const startTimers = record.value.startTimers.map(({ dueAtMs, ...timer }) => ({ ...timer, nextRunAtMs: BigInt(dueAtMs) }));
    return { schedules, nextPageToken: hasMore ? tokenAfter(schedules) : '', startTimers, gaps: [], pageSize };
  },
};
