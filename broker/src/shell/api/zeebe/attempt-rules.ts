/** Reads the rules for attempts from the header of a poll or a push stream. Zeebe's requests have no field for them. */
import type { AttemptRules } from '@millrace/proto/v1/job_stream';
import { status } from '../../../core/protocol/status.ts';
import { type Refusal, refuse } from '../../gateway/service/refusal.ts';
import { type Credentials, LOST_LEASES_HEADER } from '../wire/calls.ts';

/** The field of the job stream has 32 bits. */
const LOST_LEASES_MAX = 2 ** 32 - 1;

/** Undefined: the call has no such header. */
export function attemptRulesOf(call: object): AttemptRules | Refusal | undefined {
  return attemptRulesFrom((call as { readonly credentials?: Credentials }).credentials?.lostLeasesMax);
}

/** The same for the value of the header. */
export function attemptRulesFrom(text: string | undefined): AttemptRules | Refusal | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) <= LOST_LEASES_MAX) return { lostLeasesMax: Number(text) };
  return refuse(status.INVALID_ARGUMENT, `the header ${LOST_LEASES_HEADER} is not valid: send a whole number from 0 to ${LOST_LEASES_MAX}`);
}
