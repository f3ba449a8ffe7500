/**
 * Which cluster the data of a member belongs to (its *provenance*), and whether two members have data of the same cluster. This keeps a
 * broker with the wrong volume from joining. Normally the clusters' random identities are compared. Data of releases before identities is
 * compared by samples of its logs.
 */

/** The suffix of an identity that a cluster has got by an upgrade, after its founding. Some of its data folders may not have it yet. */
export const UPGRADED = '-upgraded';

/**
 * Checksums of some batches of the logs. The key is partition and position, plus the term if the batch is not committed. Within one
 * cluster, equal keys mean equal content (Raft thesis 3.5), so different checksums prove that the data is of another cluster.
 */
export type LogSamples = Readonly<Record<string, number>>;

/** What a member knows of the cluster that its data belongs to. */
export interface Provenance {
  /** Undefined for a member without data that has not learned it yet, and for data from before identities. */
  readonly identity?: string | undefined;
  /** Only in a cluster that was founded without an identity. They stand in for it while a folder has none. */
  readonly samples?: LogSamples | undefined;
  /** Its samples differ from those of several members, so its volume is the foreign one. It is not stored. */
  readonly isOutvoted?: boolean | undefined;
}

/** Whether two members are refused because their samples differ, and not because of their identities. */
export function haveDifferentLogs(one: Provenance = {}, other: Provenance = {}): boolean {
  return one.identity === other.identity && areForeign(one, other);
}

/** Whether a member has data of a release that knew no identity. */
export function isUnnamed({ identity, samples }: Provenance): boolean {
  return identity === undefined && samples !== undefined;
}

/** Whether a value, which may be anything, is a provenance. */
export function isProvenance(value: unknown): value is Provenance {
  if (typeof value !== 'object' || value === null) return false;
  const { identity, samples = {} } = value as Record<string, unknown>;
  const isNamed = identity === undefined || (typeof identity === 'string' && /^[\x21-\x7e]{1,32}$/.test(identity));
  return isNamed && typeof samples === 'object' && samples !== null && Object.values(samples).every(Number.isSafeInteger);
}

/** A provenance with the name by which error messages call its member. */
export interface NamedProvenance extends Provenance {
  readonly name: string;
}

/** Returns why two members belong to different clusters, or undefined. Both come to the same result. */
export function foreignProblem(own: NamedProvenance, other: NamedProvenance): string | undefined {
  const remedy = 'Start the broker that has the wrong volume with its own data folder, or with an empty one';
  if (!areForeign(own, other)) {
    // These two may share no sample, and so see no difference. The data that several others have found foreign must still get no vote.
    const outvoted = [own, other].find((member) => member.isOutvoted === true && isUnnamed(member));
    return (
      outvoted && `a data folder belongs to another cluster: the log of ${outvoted.name} differs from those of several brokers. ${remedy}`
    );
  }
  if (haveDifferentLogs(own, other))
    return `a data folder belongs to another cluster: the logs of ${own.name} and ${other.name} have different entries at the same positions. ${remedy}`;
  const describe = ({ name, identity }: NamedProvenance): string =>
    identity === undefined
      ? `${name} has data of an earlier release without a cluster identity`
      : `${name} has the cluster identity ${identity}`;
  return `a data folder belongs to another cluster: ${describe(own)}, and ${describe(other)}. ${remedy}`;
}

function areForeign(one: Provenance, other: Provenance): boolean {
  const isNamed = one.identity !== undefined && other.identity !== undefined;
  if (isNamed && one.identity !== other.identity) return true;
  if ((isUnnamed(one) || isUnnamed(other)) && (one.identity ?? other.identity)?.endsWith(UPGRADED) === false) return true;
  // Samples also count with equal identities: a foreign folder can get its identity from a broker that shares no sample with it.
  const theirs = new Map(Object.entries(other.samples ?? {}));
  return Object.entries(one.samples ?? {}).some(([place, checksum]) => (theirs.get(place) ?? checksum) !== checksum);
}

/** Where a member keeps its provenance: the data folder, or the memory of a gateway. */
export interface ProvenanceStore {
  readonly provenance: Provenance;
  /** {@link provenance} changes at once. Resolves when it is durable. */
  setProvenance(provenance: Provenance): Promise<void>;
}
