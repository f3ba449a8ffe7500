/**
 * The hello: what two members tell each other first on a connection, and the check whether they may work together.
 *
 * A *feature level* says which records and formats a cluster may write. Each build supports a range of levels.
 */
import type { BuildProperties } from '../../../core/membership/properties.ts';
import { rangeText } from '../../../core/protocol/levels.ts';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import { foreignProblem, isProvenance, type Provenance } from './provenance.ts';

/** Lowest and highest version of the protocol between members that this version speaks. */
export const PROTOCOL_VERSIONS = { min: 2, max: 2 } as const;

/** The name of `--partitions` in {@link Hello.mustMatch}. */
export const FIRST_PARTITIONS = 'number of partitions';
const PARTITIONS_REMEDY = ". Give --partitions the number that the cluster began with, also after 'millrace admin add-partitions'";

/** What a member says about itself. */
export interface Hello {
  /** Id of the member. */
  readonly member: string;
  /** Where others reach it, as `host:port`. */
  readonly address: string;
  /** A random text. It tells a restarted process from the old one. */
  readonly process: string;
  /** A random text for this connection. Empty in members of protocol 1. */
  readonly nonce: string;
  readonly protocolMin: number;
  readonly protocolMax: number;
  /**
   * What must be equal on both sides, such as the name of the cluster, with its value. Only names
   * that both sides have are compared.
   */
  readonly mustMatch: Readonly<Record<string, string>>;
  /** Which cluster its data belongs to. Default: it has none. */
  readonly provenance?: Provenance;
  /** Missing in releases without feature levels. */
  readonly build?: BuildProperties | undefined;
}

export function encodeHello(hello: Hello): string {
  return JSON.stringify(hello);
}

/** Reads a hello. The text may be anything. Fields that later versions add are ignored. */
export function decodeHello(text: string): Hello | Problem {
  const found = parseObject(text);
  if (isProblem(found)) return found;
  const { member, address, process, nonce = '', protocolMin, protocolMax, mustMatch, provenance, build } = found;
  if (build !== undefined && !isBuild(build)) return { problem: 'its hello has no valid build' };
  if (provenance !== undefined && !isProvenance(provenance)) return { problem: 'its hello has no valid cluster identity' };
  const isNamed = [member, address, process].every(isName);
  const isNonce = typeof nonce === 'string' && /^[0-9a-f]{0,64}$/.test(nonce);
  const isVersioned = [protocolMin, protocolMax].every((value) => Number.isSafeInteger(value));
  const isRecord = typeof mustMatch === 'object' && mustMatch !== null;
  if (isNamed && isNonce && isVersioned && isRecord && Object.values(mustMatch).every((value) => typeof value === 'string'))
    return {
      member,
      address,
      process,
      nonce,
      protocolMin,
      protocolMax,
      mustMatch,
      ...(provenance && { provenance }),
      ...(build && { build }),
    } as Hello;
  return { problem: 'its hello is not complete' };
}

function isBuild(value: unknown): value is BuildProperties {
  const { build, levelMin, levelMax, level } = (value ?? {}) as Record<string, unknown>;
  return isName(build) && [levelMin, levelMax, level].every((number) => Number.isSafeInteger(number));
}

function isName(value: unknown): boolean {
  return typeof value === 'string' && /^[\x21-\x7e]{1,255}$/.test(value);
}

function parseObject(text: string): Record<string, unknown> | Problem {
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed === 'object' && parsed !== null && !isProblem(parsed)) return { ...parsed };
  } catch {
    // The same answer as for JSON that is no object.
  }
  return { problem: 'it does not speak the protocol of Millrace' };
}

/** Returns why two members cannot work together, or undefined. Both sides come to the same result. */
export function problemBetween(own: Hello, other: Hello): string | undefined {
  const [ours, theirs] = [own, other].map(({ member, address }) => `member ${member} (${address})`);
  if (own.member === other.member)
    return `two processes have the id ${own.member}, at ${own.address} and ${other.address}: give each broker a --node-id of its own`;
  if (own.protocolMin > other.protocolMax || other.protocolMin > own.protocolMax)
    return `${ours} speaks the versions ${own.protocolMin} to ${own.protocolMax} of the protocol between brokers, and ${theirs} the versions ${other.protocolMin} to ${other.protocolMax}`;
  for (const [name, value] of Object.entries(own.mustMatch)) {
    const their = Object.hasOwn(other.mustMatch, name) ? other.mustMatch[name] : value;
    const remedy = name === FIRST_PARTITIONS ? PARTITIONS_REMEDY : '';
    if (their !== value) return `${ours} has the ${name} '${value}', and ${theirs} has '${their}': they must be equal${remedy}`;
  }
  return foreignBetween(own, other) ?? levelsBetween(own, other);
}

/**
 * Returns why the feature levels of two members do not fit, or undefined. Their builds may differ, as long as both support the level in
 * force, or both have the same minimum and so would raise the level to it.
 */
function levelsBetween(own: Hello, other: Hello): string | undefined {
  if (own.build === undefined && other.build === undefined) return undefined;
  const [older, newer] = (own.build?.levelMax ?? 0) < (other.build?.levelMax ?? 0) ? [own, other] : [other, own];
  const name = ({ member, address }: Hello): string => `member ${member} (${address})`;
  if (older.build === undefined || newer.build === undefined)
    return `${name(older)} is of a release without rolling upgrades, and ${name(newer)} of a later one: stop all brokers and gateways, then start them with the same release`;
  const supports = (hello: Hello, { levelMin: min, levelMax: max }: BuildProperties): string =>
    `${name(hello)} supports ${rangeText({ min, max })}`;
  const level = Math.max(older.build.level, newer.build.level);
  if (level > older.build.levelMax)
    return `the cluster is at feature level ${level}, and ${supports(older, older.build)}: upgrade that member. After 'millrace admin finalize' there is no way back to its release`;
  // Members without data know no level. Then any that both support will do.
  const [demanding, needs] = older.build.levelMin > newer.build.levelMin ? [older, older.build] : [newer, newer.build];
  const reached = level === 0 ? older.build.levelMax : level;
  if (reached >= needs.levelMin || older.build.levelMin === newer.build.levelMin) return undefined;
  return `the cluster is at feature level ${reached}, and ${supports(demanding, needs)}: upgrade to the releases in between first, and run 'millrace admin finalize' after each. Or stop all brokers and gateways, copy the data folders, and start all with the new release`;
}

/** Returns why two members belong to different clusters, or undefined. */
export function foreignBetween(own: Omit<Hello, 'nonce'>, other: Hello): string | undefined {
  const named = ({ member, address, provenance }: typeof own) => ({ ...provenance, name: `member ${member} (${address})` });
  return foreignProblem(named(own), named(other));
}
