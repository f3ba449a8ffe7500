/**
 * The properties that brokers and gateways gossip about themselves, such as their roles in partitions, and their binary form. Later
 * versions may only append fields; this version ignores those that it does not know.
 */
import { FieldReader, FieldWriter, isShortAscii, NUMBER_BYTES } from './fields.ts';

/** Role of a broker in a partition. */
export type PartitionRole = 'leader' | 'follower' | 'learner' | 'inactive';

/** `unhealthy` ends without help when its cause does. `dead` needs a restart of the broker. */
export type PartitionHealth = 'healthy' | 'unhealthy' | 'dead';

/**
 * `commandsStopped`: the disk is nearly full, and the broker refuses new work. `replicationStopped`: it is full, and a
 * replica gets nothing more from its leader.
 */
export type DiskState = 'ok' | 'commandsStopped' | 'replicationStopped';

/** Whether a broker leads before others (`preferred`), or only while no other one can (`witness`). Best first. */
export const LEADER_RANKS = ['preferred', 'normal', 'witness'] as const;
export type LeaderRank = (typeof LEADER_RANKS)[number];

/** Where a broker runs. */
export interface Location {
  /** Brokers of one zone may fail together. Empty: not given. */
  readonly zone: string;
  readonly leaderRank: LeaderRank;
}

/** The location of a member that names none. */
export const NO_LOCATION: Location = { zone: '', leaderRank: 'normal' };

/** A partition as one of its brokers sees it. */
export interface PartitionProperties {
  readonly partition: number;
  readonly role: PartitionRole;
  /** Term of Raft in which the broker has the role. */
  readonly term: number;
  readonly health: PartitionHealth;
  /** Records that are committed and that this broker has not applied. */
  readonly lagRecords: number;
}

/** The software of a member, and the cluster's feature level (the version of the formats that it may write) as far as the member knows. */
export interface BuildProperties {
  /** Identifies the build. It is equal only in builds that process all commands alike. */
  readonly build: string;
  /** The lowest and the highest feature level that the build supports. */
  readonly levelMin: number;
  readonly levelMax: number;
  /** The feature level in force; 0 if the member knows of none. */
  readonly level: number;
}

/** Properties of a broker, or of a gateway that runs alone and has no partitions. */
export interface MemberProperties {
  readonly kind: 'broker' | 'gateway';
  /** Semantic version of its software. */
  readonly version: string;
  /** Address for clients; empty if it accepts none. */
  readonly gatewayAddress: string;
  /** Lowest and highest version of the protocol between brokers that it speaks. */
  readonly protocolMin: number;
  readonly protocolMax: number;
  readonly disk: DiskState;
  readonly partitions: readonly PartitionProperties[];
  /** Number of partitions that clients can use, as far as this member knows. */
  readonly partitionCount: number;
  /** Number of partitions over which correlation keys are hashed, as far as this member knows. */
  readonly routedCount: number;
  /**
   * The progress of removing partitions; undefined until the first removal. Partition counts with a higher `revision` replace those with a
   * lower one; within one revision they only grow. `stayingCount`: the partitions that get new work; 0 for all. `lastKey`: no deleted
   * partition has issued a key with a higher counter.
   */
  readonly removal?: { readonly revision: number; readonly stayingCount: number; readonly lastKey: number } | undefined;
  readonly location: Location;
  /** Default: a build without a name or levels. */
  readonly build?: BuildProperties;
}

const KINDS: readonly MemberProperties['kind'][] = ['broker', 'gateway'];
const DISK_STATES: readonly DiskState[] = ['ok', 'commandsStopped', 'replicationStopped'];
const HEALTHS: readonly PartitionHealth[] = ['healthy', 'unhealthy', 'dead'];
const ROLES: readonly PartitionRole[] = ['leader', 'follower', 'learner', 'inactive'];
/** Kind, disk, versions of the protocol, three numbers of partitions and the lengths of two texts. */
const FIXED_BYTES = 1 + 1 + 2 + 2 + 2 + 2 + 2 + 2;
/** Rank, and the length of the zone. */
const LOCATION_BYTES = 1 + 1;
/** Three levels and the length of a text. */
const BUILD_BYTES = 2 + 2 + 2 + 1;
const REMOVAL_BYTES = 2 * NUMBER_BYTES + 2;
const NO_BUILD: BuildProperties = { build: '', levelMin: 0, levelMax: 0, level: 0 };
/** Partition, role, health, term, lag. */
const PARTITION_BYTES = 2 + 1 + 1 + 2 * NUMBER_BYTES;

export function encodeProperties(properties: MemberProperties): Uint8Array {
  const { kind, version, gatewayAddress, protocolMin, protocolMax, disk, partitions, partitionCount, routedCount } = properties;
  if (!isShortAscii(version)) throw new Error(`Expected a version of at most 255 ASCII characters, but it is '${version}'`);
  if (!isShortAscii(gatewayAddress)) throw new Error(`Expected an address of at most 255 ASCII characters, but it is '${gatewayAddress}'`);
  const { zone, leaderRank } = properties.location;
  const { build, levelMin, levelMax, level } = properties.build ?? NO_BUILD;
  const textBytes = version.length + gatewayAddress.length + zone.length + build.length;
  const { removal } = properties;
  const removalBytes = 1 + (removal === undefined ? 0 : REMOVAL_BYTES);
  const writer = new FieldWriter(
    FIXED_BYTES + LOCATION_BYTES + BUILD_BYTES + removalBytes + textBytes + partitions.length * PARTITION_BYTES,
  );
  writer.u8(KINDS.indexOf(kind));
  writer.u8(DISK_STATES.indexOf(disk));
  writer.u16(protocolMin);
  writer.u16(protocolMax);
  writer.text(version);
  writer.text(gatewayAddress);
  writer.u16(partitions.length);
  for (const { partition, role, health, term, lagRecords } of partitions) {
    writer.u16(partition);
    writer.u8(ROLES.indexOf(role));
    writer.u8(HEALTHS.indexOf(health));
    writer.number(term);
    writer.number(lagRecords);
  }
  writer.u16(partitionCount);
  writer.u16(routedCount);
  writer.text(zone);
  writer.u8(LEADER_RANKS.indexOf(leaderRank));
  writer.text(build);
  for (const number of [levelMin, levelMax, level]) writer.u16(number);
  // Without this flag, the fields of a later version would be read as a removal.
  writer.u8(removal === undefined ? 0 : 1);
  if (removal !== undefined) {
    writer.number(removal.revision);
    writer.u16(removal.stayingCount);
    writer.number(removal.lastKey);
  }
  return writer.bytes;
}

/** The properties in these bytes, or why there are none. The bytes may be anything. */
export function decodeProperties(bytes: Uint8Array): MemberProperties | { readonly problem: string } {
  try {
    return readProperties(new FieldReader(bytes));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return { problem: `These ${bytes.length} bytes are no properties of a member: ${error.message}` };
  }
}

function readProperties(reader: FieldReader): MemberProperties {
  const [kind, disk, protocolMin, protocolMax] = [reader.oneOf(KINDS), reader.oneOf(DISK_STATES), reader.u16(), reader.u16()];
  const [version, gatewayAddress] = [reader.text(), reader.text()];
  const partitions = Array.from({ length: reader.u16() }, () => ({
    partition: reader.u16(),
    role: reader.oneOf(ROLES),
    health: reader.oneOf(HEALTHS),
    term: reader.number(),
    lagRecords: reader.number(),
  }));
  return {
    kind,
    version,
    gatewayAddress,
    protocolMin,
    protocolMax,
    disk,
    partitions,
    partitionCount: reader.u16(),
    routedCount: reader.u16(),
    location: { zone: reader.text(), leaderRank: reader.oneOf(LEADER_RANKS) },
    ...readBuild(reader),
    ...(!reader.isDone &&
      reader.u8() === 1 && { removal: { revision: reader.number(), stayingCount: reader.u16(), lastKey: reader.number() } }),
  };
}

function readBuild(reader: FieldReader): Pick<MemberProperties, 'build'> {
  const build = { build: reader.text(), levelMin: reader.u16(), levelMax: reader.u16(), level: reader.u16() };
  return build.build === '' ? {} : { build };
}

/** Whether a member says that it leads a partition. */
export function isLeader({ partitions }: MemberProperties, partition: number): boolean {
  return partitions.some((own) => own.partition === partition && own.role === 'leader');
}

/**
 * Id of the member that leads a partition, as far as is known. An old leader may not know yet that
 * there is a newer one, so the highest term wins. Give only members that are alive or suspect.
 */
export function findLeader(members: ReadonlyMap<string, MemberProperties>, partition: number): string | undefined {
  let leader: string | undefined;
  let highestTerm = -1;
  for (const [id, { partitions }] of members) {
    const own = partitions.find((candidate) => candidate.partition === partition);
    if (own?.role !== 'leader' || own.term <= highestTerm) continue;
    leader = id;
    highestTerm = own.term;
  }
  return leader;
}
