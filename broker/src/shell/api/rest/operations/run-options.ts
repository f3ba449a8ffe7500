/** The options for the end of a run, which enqueued jobs and schedules share. */
import type { JobOptions } from '@millrace/proto/v1/jobs';
import { EDITION } from '../../../../core/protocol/values/job-options.ts';
import { enumValue, integer, optional } from '../shape.ts';

export const endMembers = {
  onExhausted: optional(enumValue(['fail', 'incident'])),
  keepCompletedMs: optional(integer),
  keepFailedMs: optional(integer),
};

type EndMembers = { readonly [Name in keyof typeof endMembers]: ReturnType<(typeof endMembers)[Name]['read']> };

/** The end is always explicit, because the wire takes an absent one for an incident. */
export function endToWire({ onExhausted, keepCompletedMs, keepFailedMs }: EndMembers): Omit<JobOptions, 'priority'> {
  const [completed, failed] = [keepCompletedMs, keepFailedMs].map((ms) => (ms === undefined ? undefined : BigInt(ms)));
  const end = { failWhenExhausted: onExhausted !== 'incident', endIsDefault: onExhausted === undefined };
  return { ...end, keepCompletedMs: completed, keepFailedMs: failed, edition: EDITION };
}

export function jobOptionsToJson({ attempts, priority, failWhenExhausted, edition: _format, ...times }: JobOptions): object {
  const numbers = Object.entries(times).map(([name, ms]) => [name, ms === undefined ? undefined : Number(ms)] as const);
  return { attempts, priority, ...Object.fromEntries(numbers), onExhausted: failWhenExhausted ? 'fail' : 'incident' };
}
