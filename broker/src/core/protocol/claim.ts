/** What a proxy tells a cluster about the text of a command, and the rejections that send the proxy on. See `text-owner.ts`. */

import { type AnyCommand, type Rejection, rejection } from './record.ts';
import { CLAIMS } from './values/claim-fields.ts';

export { CLAIMS };

export interface Claim {
  /** The era of the list by which the proxy has chosen the cluster. */
  readonly era: number;
  readonly claim: (typeof CLAIMS)[number];
}

/** Adds a claim to a creation, a message, a correlation or a conditional evaluation. */
export function withClaim(command: AnyCommand, { era, claim }: Claim): AnyCommand {
  return { ...command, value: { ...command.value, era, claim } } as AnyCommand;
}

/** Proxies of other builds read these texts. */
const VERDICTS = {
  notHeld: 'Expected an id that this cluster holds, but it does not',
  locked: 'Expected an id that this cluster holds, but it only has a start lock for the correlation key',
  needsOwner: 'Expected a message that any cluster can take, but it starts a process',
  oldEra: 'Expected a call of the current era of the fleet, but the proxy has an older list',
  newEra: 'Expected a call of the current era of the fleet, but this partition has an older list',
  undecided: 'Expected to know which process the message starts, but another cluster has a start lock for its correlation key',
} as const;

/** Why a command with a claim has changed nothing. */
export type Verdict = keyof typeof VERDICTS;

export function verdict(name: Verdict): Rejection {
  return rejection('INVALID_STATE', VERDICTS[name]);
}

const BY_TEXT = new Map<string, Verdict>(Object.entries(VERDICTS).map(([name, text]) => [text, name as Verdict]));
const REJECTED = /^Command '\w+' rejected with code 'INVALID_STATE': /;

/** Reads the message of a refusal. Only the whole text counts, because other messages quote what users have sent. */
export function verdictOf(problem: string): Verdict | undefined {
  return BY_TEXT.get(problem.replace(REJECTED, ''));
}
