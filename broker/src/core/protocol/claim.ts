/**
 * Claims, and the rejections that answer them. A fleet is several clusters behind a proxy. The routing key of a command (such as a business
 * id or a correlation key) has one owner among the clusters, but a former owner may still hold data for that key. So the proxy asks the
 * former owners first, and adds a *claim* to each command that says what it has found out so far (`values/claim-fields.ts`). A cluster that
 * cannot act on the claim answers with a *verdict*: a rejection that tells the proxy to go on elsewhere or to try again.
 */

import type { Reason } from './reasons.ts';
import { type AnyCommand, type Rejection, rejection } from './record.ts';
import { CLAIMS } from './values/claim-fields.ts';

export { CLAIMS };

export interface Claim {
  /** The era of the list of clusters by which the proxy has chosen the cluster. The era rises whenever routing keys change their owners. */
  readonly era: number;
  readonly claim: (typeof CLAIMS)[number];
}

/** Adds a claim to a creation, a message, a correlation or a conditional evaluation. */
export function withClaim(command: AnyCommand, { era, claim }: Claim): AnyCommand {
  return { ...command, value: { ...command.value, era, claim } } as AnyCommand;
}

/**
 * The typed reason and the message of each verdict. A start lock keeps a message from starting a second instance for its correlation key.
 */
const VERDICTS = {
  notHeld: ['NOT_HELD', 'Expected an id that this cluster holds, but it does not'],
  locked: ['START_LOCKED', 'Expected an id that this cluster holds, but it only has a start lock for the correlation key'],
  needsOwner: ['NEEDS_OWNER', 'Expected a message that any cluster can take, but it starts a process'],
  oldEra: ['OLD_EPOCH', 'Expected a call of the current era of the fleet, but the proxy has an older list'],
  newEra: ['NEW_EPOCH', 'Expected a call of the current era of the fleet, but this partition has an older list'],
  undecided: [
    'START_UNDECIDED',
    'Expected to know which process the message starts, but another cluster has a start lock for its correlation key',
  ],
} as const;

/** Why a command with a claim has changed nothing. */
export type Verdict = keyof typeof VERDICTS;

/** Makes the rejection for a verdict. `epoch`: the partition's own era, if the claim has named another one. */
export function verdict(which: Verdict, epoch?: number): Rejection {
  const [name, text] = VERDICTS[which];
  return rejection('INVALID_STATE', text, epoch === undefined ? { name } : { name, epoch });
}

const BY_REASON = new Map<string | undefined, Verdict>(Object.entries(VERDICTS).map(([which, [name]]) => [name, which as Verdict]));

export function verdictOf(reason: Reason | undefined): Verdict | undefined {
  return BY_REASON.get(reason?.name);
}
