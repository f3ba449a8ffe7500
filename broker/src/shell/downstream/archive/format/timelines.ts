/**
 * Whose archive it is, and its timelines. A timeline is one past of a cluster: each restore begins another one, in a
 * folder of its own, so two pasts never mix. Its name is the identity that the cluster has in it.
 *
 *     archive.json, archive-copy.json
 *     promotions/TIMELINE.json
 *     claims/TIMELINE/ATTEMPT.json, cut.json
 *     disputes/TIMELINE/ID-POSITION-TIME.json
 *     timelines/TIMELINE/partitions/ID/manifests/BASE.json
 *                                     /retention.json
 *                                     /bases/BASE/state-N, history-N
 *                                     /log/MILLIONS/FIRST-LAST-TIME
 *                                     /marks/newest.json, POSITION.json, interim/POSITION/TIME.json
 */
import type { Random } from '../../../platform/random.ts';
import { ArchiveError, type ArchiveStore } from '../stores/archive-store.ts';
import { DamagedObject, getDocument, putDocument } from './objects.ts';

/** The owner is written twice, because nothing can be restored without it. */
const OWNER_KEYS = ['archive.json', 'archive-copy.json'] as const;
const TIMELINES = 'timelines/';
/** Digits of the numbers in keys, so that keys sort as the numbers do. */
const DIGITS = 16;
/** Random bytes that tell the timelines of a cluster apart. An identity has at most 32 characters. */
const TIMELINE_BYTES = 6;

/** The cluster that an archive belongs to. It stays the same in all timelines. */
export interface ArchiveOwner {
  /** The cluster's identity in the timeline in which the archive began. */
  readonly identity: string;
  /** The value of `--cluster-id`. */
  readonly clusterId: number;
  /** The value of `--partitions`. */
  readonly firstPartitionCount: number;
}

/** The part of an archive that the leader of one partition writes. */
export interface PartitionPlace {
  readonly store: ArchiveStore;
  readonly timeline: string;
  readonly partitionId: number;
}

/** Returns the identity for a cluster that is restored from one with `identity`. It may go on in the same archive. */
export function restoredIdentity(identity: string, random: Random): string {
  return `${founderOf(identity)}-r${Buffer.from(random.bytes(TIMELINE_BYTES)).toString('hex')}`;
}

/** Whether a restore or a promotion has begun a timeline. */
export function isRestored(identity: string): boolean {
  return identity !== founderOf(identity);
}

/** Whether two identities are those of timelines of one cluster. */
export function isSameCluster(one: string, other: string): boolean {
  return founderOf(one) === founderOf(other);
}

/** The part of an identity that all timelines of a cluster share. */
function founderOf(identity: string): string {
  return identity.split('-')[0] ?? identity;
}

export function timelineFolder(timeline: string): string {
  return `${TIMELINES}${timeline}/`;
}

export function partitionFolder({ timeline, partitionId }: PartitionPlace): string {
  return `${timelineFolder(timeline)}partitions/${partitionId}/`;
}

export function sortable(value: number): string {
  return String(value).padStart(DIGITS, '0');
}

export function listTimelines(store: ArchiveStore): Promise<readonly string[]> {
  return store.folders(TIMELINES);
}

/** The partitions that have a folder in a timeline, by id. */
export async function listPartitions(store: ArchiveStore, timeline: string): Promise<readonly PartitionPlace[]> {
  const names = await store.folders(`${timelineFolder(timeline)}partitions/`);
  const ids = names.filter((name) => /^[1-9]\d{0,3}$/.test(name)).map(Number);
  return ids.sort((left, right) => left - right).map((partitionId) => ({ store, timeline, partitionId }));
}

/** Rejects if the store has no archive. If one copy of the owner is damaged and the other intact, `onDamage` is called. */
export async function readOwner(store: ArchiveStore, onDamage: (message: string) => void): Promise<ArchiveOwner> {
  const copies = await ownerCopies(store);
  const [owner, damage] = [copies.find(isOwner), copies.find((copy) => copy instanceof DamagedObject)];
  if (owner === undefined)
    throw (
      damage ??
      new ArchiveError(
        `${store.location} is not an archive, because it has no ${OWNER_KEYS[0]}: name the place that the brokers have as --archive`,
      )
    );
  if (damage !== undefined) onDamage(damage.message);
  return owner;
}

/** Marks an empty store as the archive of a cluster. Rejects, and writes nothing, if it is that of another one. */
export async function claimArchive(store: ArchiveStore, owner: ArchiveOwner): Promise<void> {
  const copies = await ownerCopies(store);
  const found = copies.find(isOwner);
  const identities = found === undefined ? await listTimelines(store) : [found.identity];
  // A file that cannot be read may belong to another program.
  const damage = copies.find((copy) => copy instanceof DamagedObject);
  if (damage !== undefined && identities.length === 0) throw damage;
  for (const identity of identities) checkOwner(store, identity, owner.identity);
  for (const [index, key] of OWNER_KEYS.entries()) if (!isOwner(copies[index])) await putDocument(store, key, found ?? owner);
}

/** Throws if the archive's owner, with the identity `found`, is another cluster than the one with the identity `own`. */
export function checkOwner(store: ArchiveStore, found: string, own: string): void {
  if (isSameCluster(found, own)) return;
  throw new ArchiveError(
    `the archive ${store.location} belongs to the cluster with the identity ${found}, and this one has ${own}: choose another --archive, or bring that cluster back with \`millrace restore\``,
  );
}

type OwnerCopy = ArchiveOwner | DamagedObject | undefined;

function ownerCopies(store: ArchiveStore): Promise<readonly OwnerCopy[]> {
  const read = (key: string): Promise<OwnerCopy> =>
    getDocument<ArchiveOwner>(store, key).catch((error: unknown) => {
      if (error instanceof DamagedObject) return error;
      throw error;
    });
  return Promise.all(OWNER_KEYS.map(read));
}

function isOwner(copy: OwnerCopy): copy is ArchiveOwner {
  return copy !== undefined && !(copy instanceof DamagedObject);
}
