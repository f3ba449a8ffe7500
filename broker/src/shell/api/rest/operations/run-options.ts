/**
 * Converts the options for the end of a run (an enqueued or scheduled job) between JSON and protobuf: what happens after its last attempt,
 * and how long the history keeps it. `edition` is the format of a run, which is always the current one here.
 */
import type { JobOptions } from '@millrace/proto/v1/jobs';
import { FORMAT } from '../../../../core/protocol/values/job-options.ts';
import { enumValue, integer, optional } from '../shape.ts';

export const endMembers = {
  onExhausted: optional(enumValue(['fail', 'incident'])),
  keepCompletedMs: optional(integer),
  keepFailedMs: optional(integer),
};

type EndMembers = { readonly [Name in keyof typeof endMembers]: ReturnType<(typeof endMembers)[Name]['read']> };

/** Always sets `failWhenExhausted`: the default here is to fail the run, whereas an absent protobuf field means an incident. */
export function endToWire({ onExhausted, keepCompletedMs, keepFailedMs }: EndMembers): Omit<JobOptions, 'priority'> {
  const [completed, failed] = [keepCompletedMs, keepFailedMs].map((ms) => (ms === undefined ? undefined : BigInt(ms)));
  const end = { failWhenExhausted: onExhausted !== 'incident', endIsDefault: onExhausted === undefined };
  return { ...end, keepCompletedMs: completed, keepFailedMs: failed, edition: FORMAT };
}

export function jobOptionsToJson({ attempts, priority, failWhenExhausted, edition: _format, ...times }: JobOptions): object {
  const numbers = Object.entries(times).map(([name, ms]) => [name, ms === undefined ? undefined : Number(ms)] as const);
  return { attempts, priority, ...Object.fromEntries(numbers), onExhausted: failWhenExhausted ? 'fail' : 'incident' };
}
