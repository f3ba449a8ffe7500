/**
 * Forwards a message correlation that a client has sent directly to the wrong cluster of a fleet. The subscriptions of a correlation key
 * are only in certain clusters, its *places*, one of which is its *owner*. This cluster then acts as a proxy would.
 *
 * Each call carries a *claim*, because a cluster knows only its own request ids and start locks (which allow one instance per key):
 * `IF_FREE` (take it unless it starts a process), `IF_HELD` (to a former owner: only answer a repeat), or `AS_OWNER`. A cluster that does
 * not run the command answers with a *verdict*, the reason.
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

/** Asks the former owners, and then the owner. The own cluster is skipped: with the request id or a start lock, it would have answered. */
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

/** Verdicts are internal to the fleet, so the client gets UNAVAILABLE with a remedy. */
function forCaller<Response>(result: Response | Refusal): Response | Refusal {
  if (!isProblem<Refusal>(result)) return result;
  const verdict = verdictOf(result.reason);
  if (verdict === undefined && result.reason?.name !== 'NO_NEW_INSTANCES') return result;
  const remedy = verdict === 'undecided' ? 'publish the message instead' : 'repeat the call';
  return { ...refuse(status.UNAVAILABLE, `${result.problem}; ${remedy}`), isUnwritten: true };
}
