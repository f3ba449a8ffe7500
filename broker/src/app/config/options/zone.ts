/** Options for clusters that span zones or sites. */
import type { Location } from '../../../core/membership/properties.ts';
import type { Config } from '../config.ts';
import { type ConfigOption, integer, type OptionTable, oneOf } from '../config-option.ts';

/** The default election time-out, and the longest, in milliseconds. */
const ELECTION_TIMEOUT_MS = 500;
const ELECTION_TIMEOUT_MS_MAX = 5_000;

/** A zone name has the syntax of a Kubernetes label value. It may be empty, which is what Kubernetes passes for a missing label. */
const zoneName: Pick<ConfigOption<string>, 'expected' | 'parse'> = {
  expected: "up to 63 letters, digits, '-', '_' and '.'",
  parse: (given) => (/^[\w.-]{0,63}$/.test(given) ? given : undefined),
};

export const zoneOptions = {
  zone: {
    flag: 'zone',
    argument: 'NAME',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'availability zone or site of this broker; replicas are spread over zones',
    ...zoneName,
  },
  preferredZone: {
    flag: 'preferred-zone',
    argument: 'NAME',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'brokers of this zone lead the partitions whenever they can',
    ...zoneName,
  },
  witness: {
    flag: 'witness',
    argument: 'on|off',
    defaultValue: 'off',
    description: 'this broker stores and votes, and leads only until another one can',
    ...oneOf(['on', 'off']),
  },
  electionTimeoutMs: {
    flag: 'election-timeout-ms',
    argument: 'N',
    defaultValue: ELECTION_TIMEOUT_MS,
    description: 'silence after which a leader counts as failed; at least five round trips between the zones',
    ...integer(ELECTION_TIMEOUT_MS, ELECTION_TIMEOUT_MS_MAX),
  },
} satisfies Partial<OptionTable>;

/** The zone of this broker and its rank as a leader, which it announces to the other members. */
export function locationOf({ zone = '', preferredZone, witness }: Config): Location {
  if (witness === 'on') return { zone, leaderRank: 'witness' };
  return { zone, leaderRank: zone !== '' && zone === preferredZone ? 'preferred' : 'normal' };
}

/** The factor by which the time-outs between members are stretched: the election time-out divided by its default. */
export function timeoutFactorOf({ electionTimeoutMs = ELECTION_TIMEOUT_MS }: Config): number {
  return electionTimeoutMs / ELECTION_TIMEOUT_MS;
}
