/**
 * Serves the output that the handlers of a process instance emit, page by page, together with its state and progress. A reader that is up
 * to date, a follower, waits in a long poll until there is news. Only the leader knows the followers, so nothing is written to the log.
 */
import type { AnyRecord, RecordOf, Rejection } from '../../../protocol/record.ts';
import { type OutputPage, outputHead, outputPage, stampOf } from '../../../protocol/values/run-output.ts';
import type { Processing } from '../../processing/processing.ts';
import type { Watch } from '../../processing/step.ts';
import { openRun, stateOfRun } from '../open-run.ts';
import { addWatch } from '../watches.ts';

/** A page ends with the chunk that reaches this size. It bounds what a stalled reader makes a gateway buffer. */
const PAGE_BYTES = 32 * 1024;

type Answer = RecordOf<'RUN_OUTPUT'>;

/** The page of the outputs behind the number `after`. With a negative `after`, it has only the latest ones. */
export function answerOf(p: Processing, key: number, after: number): Answer {
  const row = p.state.outputs.get(key);
  const { origin, last, latest, progress, tenantId, bpmnProcessId, parts } = row?.head ?? outputHead.initial;
  const standing = row?.end === undefined ? standingOf(p, key) : { tenantId, bpmnProcessId, state: row.end.state, hasEnded: true, parts };
  const items = row === undefined || after < 0 ? { items: latest } : p.state.outputs.read(row, after, PAGE_BYTES);
  return p.compose('RUN_OUTPUT', 'ANSWERED', key, { origin, page: outputPage.complete({ ...standing, ...items, last, progress }) });
}

/** The state that a page shows. An instance that is no enqueued job is RUNNING until it ends, and so is a run that is just ending. */
function standingOf(p: Processing, key: number): Partial<OutputPage> {
  const run = openRun(p, key);
  const instance = run?.instance ?? p.state.elements.get(key);
  if (instance?.processInstanceKey !== key) return { isGone: true };
  const isSettling = run === undefined || (run.job === undefined && !p.state.incidents.isAnyIn(key));
  return { tenantId: instance.tenantId, bpmnProcessId: instance.bpmnProcessId, state: isSettling ? 'RUNNING' : stateOfRun(p, run) };
}

export function follow(p: Processing, { key, requestId, value: { after, seen } }: Answer): Rejection | undefined {
  const answer = answerOf(p, key, after);
  const { page } = answer.value;
  if (page.hasEnded || hasNews(page, { after, seen })) {
    p.answer(answer);
    return undefined;
  }
  const expire = (oldKey: number): void => notify(p, oldKey, true);
  return addWatch(p, p.followers, key, { requestId, tenantId: page.tenantId, after, seen }, expire);
}

/** Answers the followers of all instances that the records of an engine step concern. Must be called at the end of the step. */
export function notifyFollowers(p: Processing): void {
  if (p.followers.size === 0) return;
  for (const key of new Set(p.records.flatMap((record) => instancesOf(p, record)))) notify(p, key, false);
}

function instancesOf({ state }: Processing, record: AnyRecord): readonly number[] {
  if (record.valueType === 'PLAIN_RUN') return [record.value.job.processInstanceKey];
  if (record.valueType === 'INSTANCE_MOVE') return record.value.instanceKeys;
  if (record.valueType === 'JOB_BATCH') return record.value.jobKeys.flatMap((key) => state.jobs.get(key)?.value.processInstanceKey ?? []);
  return 'processInstanceKey' in record.value && typeof record.value.processInstanceKey === 'number'
    ? [record.value.processInstanceKey]
    : [];
}

function hasNews(page: OutputPage, { after, seen }: Pick<Watch, 'after' | 'seen'>): boolean {
  return page.isGone || page.last !== after || stampOf(page) !== seen;
}

/** All followers of an instance have seen the same, because a reader that is behind is answered at once. So one answer serves all. */
function notify(p: Processing, key: number, isExpired: boolean): void {
  const [first, ...others] = p.followers.get(key) ?? [];
  if (first === undefined) return;
  const answer = answerOf(p, key, first.after ?? 0);
  if (!isExpired && !hasNews(answer.value.page, first)) return;
  p.followers.delete(key);
  for (const { requestId } of [first, ...others]) p.answerTo(requestId, answer);
}
