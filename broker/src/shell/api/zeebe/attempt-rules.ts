/**
 * Reads a worker's rules for attempts from the headers of a poll or a push stream, because Zeebe's requests have no fields for them. One
 * header gives the number of lost leases in a row after which a job gets an incident. The other gives the edition: the newest format of
 * step journals that the worker can replay.
 */
import type { AttemptRules } from '@millrace/proto/v1/job_stream';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { type Credentials, JOURNAL_EDITION_HEADER, LOST_LEASES_HEADER } from '../wire/calls.ts';

/** The largest value. It is that of the job stream's field for the same setting, which has 32 bits. */
const LOST_LEASES_MAX = 2 ** 32 - 1;

/** Undefined: the call has no such header. */
export function attemptRulesOf(call: object): AttemptRules | Refusal | undefined {
  const { lostLeasesMax, journalEdition } = (call as { readonly credentials?: Credentials }).credentials ?? {};
  const rules = attemptRulesFrom(lostLeasesMax);
  if (rules === undefined || isProblem(rules) || journalEdition === undefined) return rules;
  return /^\d{4}$/.test(journalEdition)
    ? { ...rules, edition: Number(journalEdition) }
    : refuse(status.INVALID_ARGUMENT, `the header ${JOURNAL_EDITION_HEADER} is not valid: send the number of a format, such as 2027`);
}

/** Parses the value of the header about lost leases alone. Undefined if the header is missing. */
export function attemptRulesFrom(text: string | undefined): AttemptRules | Refusal | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) <= LOST_LEASES_MAX) return { lostLeasesMax: Number(text) };
  return refuse(status.INVALID_ARGUMENT, `the header ${LOST_LEASES_HEADER} is not valid: send a whole number from 0 to ${LOST_LEASES_MAX}`);
}
