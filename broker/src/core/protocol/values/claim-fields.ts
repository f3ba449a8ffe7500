/**
 * The record fields in which a proxy sends its *claim* with a command. In a fleet (several clusters behind a proxy), the routing key of a
 * command, such as a business id or a correlation key, has one owner among the clusters. A former owner may still *hold* the key, that is,
 * have data for it. To prevent duplicates, the proxy asks former owners first, and the claim tells each cluster what it may do.
 */
import { enumValue, int, since } from '../field.ts';

/**
 * A start lock keeps a message from starting a second instance while one with the same correlation key runs.
 *
 * - NONE: the caller is no proxy, and the cluster acts as if it were alone.
 * - IF_HELD: sent to a former owner. It may answer a repeated request or refuse a duplicate, but starts nothing.
 * - IF_FREE: a message without an id, for which no former owner was asked. It is refused if it could take a start lock.
 * - AS_OWNER: sent to the owner, after no former owner was found to hold the routing key.
 * - AS_OWNER_LOCKED: the same, but a former owner has a start lock for the correlation key.
 * - THROWN: a BPMN element has thrown the message, and nobody was asked about start locks.
 * - IF_KNOWN: sent to the owner and the former owners, for a request id that is remembered for a day (`lasting-request.ts`). Only a cluster
 *   that has answered or forwarded this request before processes it.
 */
export const CLAIMS = ['NONE', 'IF_HELD', 'IF_FREE', 'AS_OWNER', 'AS_OWNER_LOCKED', 'THROWN', 'IF_KNOWN'] as const;

/** The fields of a value that can have a claim. `era` identifies the assignment of owners that the proxy has used. */
export const claimFields = { era: since(2, int()), claim: since(2, enumValue(CLAIMS, 'NONE', { IF_KNOWN: 5 })) };
