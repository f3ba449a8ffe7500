/** The fields in which a command carries the claim of a proxy; see `claim.ts`. */
import { enumValue, int, since } from '../field.ts';

/**
 * - NONE: the caller is no proxy, and the cluster acts as if it were alone.
 * - IF_HELD: to a former owner. It answers a repeat or refuses a duplicate, and begins nothing.
 * - IF_FREE: a message without an id, for which no former owner was asked. It is refused if it could take a start lock.
 * - AS_OWNER: no former owner holds the routing key.
 * - AS_OWNER_LOCKED: the same, but a former owner has a start lock for the correlation key.
 * - THROWN: the message is that of an element, and nobody was asked about start locks.
 * - IF_KNOWN: to the owner and the former ones. Only one that has answered or referred this lasting request goes on with it.
 */
export const CLAIMS = ['NONE', 'IF_HELD', 'IF_FREE', 'AS_OWNER', 'AS_OWNER_LOCKED', 'THROWN', 'IF_KNOWN'] as const;

/** The fields of a value that can have a claim. */
export const claimFields = { era: since(2, int()), claim: since(2, enumValue(CLAIMS, 'NONE', { IF_KNOWN: 5 })) };
