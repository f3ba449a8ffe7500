/**
 * Writes and reads bases in the archive. A base is a full backup of one partition: its state and its SQLite history, stored as compressed
 * parts. A restore replays the archived log on top of it. A base is valid only once its manifest exists, which is written last.
 */
import type { Deletion } from '../../../../core/engine/state/partition-removal.ts';
import {
  type Compress,
  DamagedObject,
  damaged,
  getCompressed,
  getDocument,
  ignoreDamage,
  type ObjectSum,
  putCompressed,
  putDocument,
} from './objects.ts';
import { type PartitionPlace, partitionFolder, sortable } from './timelines.ts';

/** Pieces are collected until they have this size, and then become one object. */
export const PART_BYTES = 8 * 1024 * 1024;
const LENGTH_BYTES = 4;

/** The metadata of a base. */
export interface BaseFacts {
  /** No command in the base is newer. Milliseconds since 1970. */
  readonly timeMs: number;
  /** Why the base was taken. `origin` is the empty state before the first record, and has no parts. */
  readonly reason: 'origin' | 'first' | 'schedule' | 'gap' | 'request';
  /** The state has the effects of the commands up to here. */
  readonly position: number;
  /** The range of the log that a restore of this base needs. It includes the follow-up commands that were still to be processed. */
  readonly firstLogPosition: number;
  readonly lastLogPosition: number;
  /** The history has the records up to here. Undefined: the base has none. */
  readonly historyPosition?: number | undefined;
  /** Partitions that the cluster had then. */
  readonly partitionCount: number;
  /** The last time that partitions were deleted. */
  readonly deletion?: Deletion | undefined;
  /**
   * For each partition (index: id - 1), the highest position in its log that has caused a command in this base. A consistent restore must
   * take that partition at least so far.
   */
  readonly causes: readonly number[];
  readonly identity: string;
  /** The feature level in force, the form of the records, and the version that wrote the base. */
  readonly level: number;
  readonly recordFormat: number;
  readonly build: string;
}

/** The manifest of a base. */
export interface Base extends BaseFacts {
  readonly id: string;
  readonly state: readonly ObjectSum[];
  readonly history: readonly ObjectSum[];
}

/** `state`: the pieces of `StateStore.copy`. `history`: the bytes of the SQLite file, in order. */
export type BaseContents = Partial<Record<'state' | 'history', AsyncIterable<Uint8Array> | Iterable<Uint8Array>>>;

/** Writes a base. `writer` is the leader's Raft term, which keeps the ids of two leaders' bases apart. */
export async function putBase(
  place: PartitionPlace,
  facts: BaseFacts,
  contents: BaseContents,
  compress: Compress,
  writer = 0,
): Promise<Base> {
  const id = `${sortable(facts.timeMs)}-${facts.position}-${writer}`;
  const base = { id, ...facts, state: [] as ObjectSum[], history: [] as ObjectSum[] };
  try {
    // The history is first, because its open transaction makes a write-ahead log grow.
    for (const kind of ['history', 'state'] as const) {
      for await (const part of partsOf(contents[kind] ?? []))
        base[kind].push(await putCompressed(place.store, partKey(place, id, kind, base[kind].length), part, compress));
    }
  } catch (error) {
    // Parts that cannot be deleted now are deleted later, when old objects expire.
    await place.store.delete(partsOfBase(place, base).map(({ key }) => key)).catch(() => undefined);
    throw error;
  }
  await putDocument(place.store, manifestKey(place, id), base);
  return base;
}

/** Reads the pieces that {@link putBase} got. Rejects if a part is missing or damaged. */
export async function* readBase(place: PartitionPlace, base: Base, kind: keyof BaseContents): AsyncIterable<Uint8Array> {
  for (const [index, sum] of base[kind].entries()) {
    const part = await getCompressed(place.store, partKey(place, base.id, kind, index), sum);
    for (let at = 0; at < part.length; at += LENGTH_BYTES + part.readUInt32LE(at))
      yield part.subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + part.readUInt32LE(at));
  }
}

/** Reads the manifests, by position and then by time. Damaged ones are left out. */
export async function listBases(place: PartitionPlace, onDamage: (message: string) => void): Promise<readonly Base[]> {
  const bases: Base[] = [];
  for await (const { key } of place.store.list(`${partitionFolder(place)}manifests/`)) {
    try {
      const base = /\/[\d-]+\.json$/.test(key) ? await getDocument<Base>(place.store, key) : undefined;
      if (base !== undefined) bases.push(base);
    } catch (error) {
      if (!(error instanceof DamagedObject)) throw error;
      onDamage(error.message);
    }
  }
  // The empty base of a re-added partition has position 0, but must sort after the bases of the deleted partition with the same id.
  const positionOf = ({ position, firstLogPosition }: Base): number => Math.max(position, firstLogPosition - 1);
  return bases.sort((left, right) => positionOf(left) - positionOf(right) || left.timeMs - right.timeMs);
}

/** Like {@link listBases}, without those that lack a part. */
export async function completeBases(place: PartitionPlace, onDamage: (message: string) => void): Promise<readonly Base[]> {
  const bases = await listBases(place, onDamage);
  const sizes = new Map<string, number>();
  for await (const { key, bytes } of place.store.list(basesFolder(place))) sizes.set(key, bytes);
  return bases.filter((base) => {
    const wrong = partsOfBase(place, base).find(({ key, bytes }) => sizes.get(key) !== bytes);
    if (wrong !== undefined)
      onDamage(damaged(place.store, wrong.key, sizes.has(wrong.key) ? 'is damaged (wrong size)' : 'is missing').message);
    return wrong === undefined;
  });
}

/** Whether {@link completeBases} would have this base. It reads no other one. */
export async function isComplete(place: PartitionPlace, base: Base): Promise<boolean> {
  const manifest = await getDocument<Base>(place.store, manifestKey(place, base.id)).catch(ignoreDamage);
  const sizes = new Map<string, number>();
  for await (const { key, bytes } of place.store.list(`${basesFolder(place)}${base.id}/`)) sizes.set(key, bytes);
  return manifest !== undefined && partsOfBase(place, base).every(({ key, bytes }) => sizes.get(key) === bytes);
}

/** The keys of all parts of a base, with their sizes. */
export function partsOfBase(place: PartitionPlace, base: Base): readonly { readonly key: string; readonly bytes: number }[] {
  return (['history', 'state'] as const).flatMap((kind) =>
    base[kind].map(({ bytes }, index) => ({ key: partKey(place, base.id, kind, index), bytes })),
  );
}

/** When the base with this id was taken. */
export function timeOfBase(id: string): number {
  return Number.parseInt(id, 10);
}

export function manifestKey(place: PartitionPlace, id: string): string {
  return `${partitionFolder(place)}manifests/${id}.json`;
}

/** The folder that has a folder of parts for each base, also for unfinished ones. */
export function basesFolder(place: PartitionPlace): string {
  return `${partitionFolder(place)}bases/`;
}

function partKey(place: PartitionPlace, id: string, kind: keyof BaseContents, index: number): string {
  return `${basesFolder(place)}${id}/${kind}-${index}`;
}

async function* partsOf(pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let collected: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of pieces) {
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32LE(piece.length);
    collected.push(length, piece);
    bytes += piece.length;
    if (bytes < PART_BYTES) continue;
    yield Buffer.concat(collected);
    [collected, bytes] = [[], 0];
  }
  if (collected.length > 0) yield Buffer.concat(collected);
}
