/** The options of an enqueued job, as records hold them. A default is the initial value, so nothing is written for it. */
import { type FieldValue, int, remoteKey, shape, text } from '../field.ts';
import { ATTEMPTS_DEFAULT } from '../job-definition.ts';
import { backoffProblem } from '../stored-backoff.ts';

const HOUR_MS = 3_600_000;

export const jobOptions = shape({
  attempts: int(ATTEMPTS_DEFAULT),
  backoffFromMs: int(1_000),
  backoffToMs: int(HOUR_MS),
  priority: int(),
  delayMs: int(),
  debounceMs: int(),
  /** How long the id stays taken after the end. */
  keepIdMs: int(24 * HOUR_MS),
  /** Of a run that holds an id: the key with which it began. Of an answer: the run that has the id. */
  runKey: remoteKey(),
  /** Of a job with an id: its generated process, within which the id is unique. A migration does not change it. */
  idScope: text(),
  /** Of a job without an id: which of the jobs with its request id it is, from 1. */
  requestPart: int(),
});

export type JobOptions = FieldValue<typeof jobOptions>;

/** Why a job cannot have these options; undefined if it can. */
export function jobOptionsProblem(options: JobOptions): string | undefined {
  if (options.attempts < 1) return `Expected at least 1 attempt, but there are ${options.attempts}`;
  const negative = (['delayMs', 'debounceMs', 'keepIdMs'] as const).find((name) => options[name] < 0);
  if (negative !== undefined) return `Expected a ${negative.slice(0, -2)} of 0 ms or more, but it is ${options[negative]} ms`;
  return backoffProblem({ fromMs: options.backoffFromMs, toMs: options.backoffToMs });
}
