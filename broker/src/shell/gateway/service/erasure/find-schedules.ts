/** For an erasure: finds the schedules whose variables have the customer's value (the *subject*), and so pass it to their runs. */
import { ListSchedulesRequest, type Schedule } from '@millrace/proto/v1/schedules';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { type Requester, submitCommand } from '../context/submit.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { listSchedules } from '../schedules/list-schedules.ts';
import { getSchedule } from '../schedules/schedule-commands.ts';
import type { Wanted } from './find-matches.ts';
import type { NearMatches } from './near-matches.ts';
import { hasSubject, idsOf, namesOthers } from './subject.ts';

/** Schedules that are read at the same time. The list has no variables, so each one is asked for. */
const PAGE_SIZE = 100;

export type ScheduleName = Pick<Schedule, 'id' | 'tenantId'>;

/** `knownGaps`: what the caller is told anyway, such as a lost cluster. Any other gap in the list is a refusal. */
export async function findSchedules(
  { subject, tenantId = '', includesShared }: Wanted,
  near: NearMatches,
  knownGaps: readonly string[],
  context: ServiceContext,
  requester: Requester,
): Promise<{ readonly schedules: readonly ScheduleName[]; readonly sharedIds: readonly string[] } | Refusal> {
  const schedules: ScheduleName[] = [];
  const sharedIds: string[] = [];
  const judge = (name: ScheduleName, variables = ''): void => {
    if (hasSubject(variables, subject) !== true) near.note(variables);
    else if (includesShared || !namesOthers(subject, idsOf(variables))) schedules.push(name);
    else sharedIds.push(name.id);
  };
  let pageToken = '';
  do {
    const page = await context.query(listSchedules, ListSchedulesRequest.create({ tenantId, pageSize: PAGE_SIZE, pageToken }), requester);
    if (isProblem<Refusal>(page)) return page;
    const gap = page.gaps.find((one) => !knownGaps.includes(one));
    if (gap !== undefined) return refuse(status.UNAVAILABLE, `not all schedules can be read: ${gap}`);
    const names = page.schedules.map((schedule) => ({ id: schedule.id, tenantId: schedule.tenantId }));
    const answers = await Promise.all(
      names.map(async (name) => ({ name, got: await submitCommand(getSchedule, name, context, requester) })),
    );
    for (const { name, got } of answers) {
      if (!isProblem<Refusal>(got)) judge(name, got.schedule?.settings?.variables);
      else if (got.code !== status.NOT_FOUND) return got;
    }
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return { schedules, sharedIds };
}
