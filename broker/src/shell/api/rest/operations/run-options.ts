/** The options for the end of a run, which enqueued jobs and schedules share. */
import type { JobOptions } from '@millrace/proto/v1/jobs';
import { integer, optional, word } from '../shape.ts';

export const endMembers = {
  onExhausted: optional(word(['incident', 'fail'])),
  keepCompletedMs: optional(integer),
  keepFailedMs: optional(integer),
};

type EndMembers = { readonly [Name in keyof typeof endMembers]: ReturnType<(typeof endMembers)[Name]['read']> };

/** Undefined if all have their defaults. */
export function endToWire({ onExhausted, keepCompletedMs, keepFailedMs }: EndMembers): Omit<JobOptions, 'priority'> | undefined {
  if (onExhausted !== 'fail' && (keepCompletedMs ?? keepFailedMs) === undefined) return undefined;
  const [completed, failed] = [keepCompletedMs, keepFailedMs].map((ms) => (ms === undefined ? undefined : BigInt(ms)));
  return { failWhenExhausted: onExhausted === 'fail', keepCompletedMs: completed, keepFailedMs: failed };
}

export function jobOptionsToJson({ attempts, priority, failWhenExhausted, edition: _edition, ...times }: JobOptions): object {
  const numbers = Object.entries(times).map(([name, ms]) => [name, ms === undefined ? undefined : Number(ms)] as const);
  return { attempts, priority, ...Object.fromEntries(numbers), onExhausted: failWhenExhausted ? 'fail' : undefined };
}
