/**
 * Passes on the correlation of a caller that is no proxy, from a cluster that is no place of its key. It makes the claims of a proxy
 * (`proxy/routing-keys/README.md`): the cluster that takes the message may be another one for each call, and knows only its own ids and locks.
 */
import { type Claim, type Verdict, verdictOf } from '../../../../core/protocol/claim.ts';
import type { FleetList } from '../../../../core/protocol/fleet-list.ts';
import { otherPlacesOf } from '../../../../core/protocol/message-places.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { claimedEra, formerOwnersOf, ownerOf } from '../../../../core/protocol/routing-key-owner.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import type { WrittenCommand } from '../context/submit.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

interface Outcome<Response> {
  readonly result: Response | Refusal;
  readonly written: WrittenCommand | undefined;
}

type Ask<Response> = (clusterId: number, claim: Claim) => Promise<Outcome<Response>>;

/** Undefined if no other cluster can be asked. */
export async function askOtherPlaces<Response>(
  list: FleetList,
  ownId: number,
  { correlationKey: key, requestId }: Value<'MESSAGE_CORRELATION'>,
  ask: Ask<Response>,
): Promise<Outcome<Response> | undefined> {
  const places = otherPlacesOf(list, ownId, key);
  if (places.length === 0) return undefined;
  let outcome: Outcome<Response> | undefined;
  for (const id of requestId === '' ? places : []) {
    outcome = await ask(id, { era: claimedEra(list), claim: 'IF_FREE' });
    if (!isUntouched(outcome)) break;
  }
  if (outcome === undefined || verdictIn(outcome) === 'needsOwner') outcome = await askOwners(list, ownId, key, ask);
  return outcome && { ...outcome, result: forCaller(outcome.result) };
}

/** The own cluster has neither the request id nor a start lock, or it would have answered. */
async function askOwners<Response>(
  list: FleetList,
  ownId: number,
  key: string,
  ask: Ask<Response>,
): Promise<Outcome<Response> | undefined> {
  const [era, ownerId] = [claimedEra(list), ownerOf(list, key)];
  if (ownerId === ownId) return undefined;
  let claim: Claim['claim'] = 'AS_OWNER';
  for (const id of formerOwnersOf(list, key).filter((one) => one !== ownId)) {
    const outcome = await ask(id, { era, claim: 'IF_HELD' });
    if (verdictIn(outcome) === 'locked') claim = 'AS_OWNER_LOCKED';
    else if (verdictIn(outcome) !== 'notHeld') return outcome;
  }
  return await ask(ownerId, { era, claim });
}

function verdictIn({ result }: Outcome<unknown>): Verdict | undefined {
  return isProblem<Refusal>(result) ? verdictOf(result.reason) : undefined;
}

function isUntouched({ result }: Outcome<unknown>): boolean {
  return isProblem<Refusal>(result) && (result.isUnwritten === true || result.reason?.name === 'NO_NEW_INSTANCES');
}

/** Clients know no verdicts. */
function forCaller<Response>(result: Response | Refusal): Response | Refusal {
  if (!isProblem<Refusal>(result)) return result;
  const verdict = verdictOf(result.reason);
  if (verdict === undefined && result.reason?.name !== 'NO_NEW_INSTANCES') return result;
  const remedy = verdict === 'undecided' ? 'publish the message instead' : 'repeat the call';
  return { ...refuse(status.UNAVAILABLE, `${result.problem}; ${remedy}`), isUnwritten: true };
}
