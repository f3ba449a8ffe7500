/**
 * What a replica must remember for Raft besides its log: term, vote and commit index, and the
 * members of its group. It is one record in a file with two slots, so a crash never leaves half of
 * it.
 */
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { Configuration } from '../../../../core/raft/configuration.ts';
import type { HardState } from '../../../../core/raft/types.ts';
import type { Disk } from '../../../platform/disk.ts';
import { createMetaSlots, META_PAYLOAD_BYTES_MAX, type MetaSlots, openMetaSlots, readMetaSlots } from '../../log/meta-slots.ts';
import { diskFailure } from '../../log/problem.ts';
import type { OpenPartitionProblem } from '../open-options.ts';

const NAME = 'raft';
/** Format 2 ends with a byte for `isForced`, and the identity. */
const FORMAT = 2;
const IDENTITY_BYTES_MAX = 32;
const NUMBERS_BYTES = 4 + 9 * 8;

/** Most members of a group, with the outgoing ones of a change: the record must fit into a slot. */
export const MEMBERS_MAX = Math.floor((META_PAYLOAD_BYTES_MAX - NUMBERS_BYTES - 6 - IDENTITY_BYTES_MAX) / 4);

/** The members of a group, and the index of the entry that made them the members. */
export interface Members {
  readonly index: number;
  readonly configuration: Configuration;
  /** `millrace recover` has made them the members, not the log. */
  readonly isForced?: true;
}

/**
 * Where log and state of the replica lie, and what the log begins after. A snapshot from another
 * replica gets new folders, so one write of this record puts it in the place of the old ones.
 */
export interface Origin {
  /** 0 for the first folders; one more for each snapshot that was installed. */
  readonly generation: number;
  /** Last index that the snapshot stands for, and its term. */
  readonly index: number;
  readonly term: number;
}

/** The content of the file. */
export interface RaftRecord {
  /** The Raft id of this replica. It combines the broker's node id with a number for its disk. */
  readonly id: number;
  readonly hardState: HardState;
  readonly members: Members;
  readonly origin: Origin;
}

/** Returns the folder of the log or the state in the folder of a replica. */
export function folderOf(directory: string, content: 'log' | 'state', generation: number): string {
  return `${directory}/${content}${generation === 0 ? '' : `-${generation}`}`;
}

/**
 * Returns the number of the current folders of a replica, without opening the file. For tools that
 * read the folder.
 */
export function generationOf(disk: Disk, directory: string): number {
  return readRecord(disk, directory)?.origin.generation ?? 0;
}

/** Reads the file in the folder of a replica. Undefined: there is none, or it is damaged. */
export function readRecord(disk: Disk, directory: string): RaftRecord | undefined {
  const path = `${directory}/${NAME}`;
  const payload = disk.fileSize(path) === null ? undefined : readMetaSlots(disk, path).payload;
  const record = payload === undefined ? undefined : decode(payload);
  return record === undefined || isProblem(record) ? undefined : record;
}

/** Whether there is a replica in a folder. */
export function hasReplica(disk: Disk, directory: string): boolean {
  return disk.fileSize(`${directory}/${NAME}`) !== null;
}

/** Whether there is a replica in a folder that has taken part in an election, so its group exists. */
export function hasVoted(disk: Disk, directory: string): boolean {
  const record = readRecord(disk, directory);
  return record !== undefined && record.hardState.term > 0;
}

/** Whether there is a replica in a folder that has neither cast a vote nor noted a commit. */
export function isUnused(disk: Disk, directory: string): boolean {
  const state = readRecord(disk, directory)?.hardState;
  return state?.vote === 0 && state.commit === 0;
}

/** Whether other brokers have the partition, as the replica in a folder knows its group. Undefined: the file cannot be read. */
export function hasOthers(disk: Disk, directory: string): boolean | undefined {
  const record = readRecord(disk, directory);
  const { voters, outgoing } = record?.members.configuration ?? { voters: [], outgoing: [] };
  return record && [...voters, ...outgoing].some((id) => id !== record.id);
}

/** The open file of one replica. */
export class RaftFile {
  readonly #slots: MetaSlots;
  #record: RaftRecord;

  private constructor(slots: MetaSlots, record: RaftRecord) {
    this.#slots = slots;
    this.#record = record;
  }

  /** Opens the file in a folder, or creates both with the given record. */
  static async open(disk: Disk, directory: string, initial: RaftRecord): Promise<RaftFile | OpenPartitionProblem> {
    try {
      disk.makeDirectory(directory);
      return await RaftFile.#open(disk, `${directory}/${NAME}`, directory, initial);
    } catch (error) {
      return diskFailure(`open ${directory}/${NAME}`, error);
    }
  }

  static async #open(disk: Disk, path: string, directory: string, initial: RaftRecord): Promise<RaftFile | OpenPartitionProblem> {
    if (disk.fileSize(path) === null) await createMetaSlots(disk, directory, NAME, encode(initial));
    const found = readMetaSlots(disk, path);
    if (found.payload === undefined) return { kind: 'corrupt', problem: `${path} cannot be read: both slots are damaged` };
    const record = decode(found.payload);
    if (isProblem(record)) return { problem: `${path} cannot be read: ${record.problem}` };
    return new RaftFile(await openMetaSlots(disk, path, { ...found, payload: found.payload }), record);
  }

  get record(): RaftRecord {
    return this.#record;
  }

  /** Writes the record. It is durable when {@link sync} resolves. Throws when the disk fails. */
  write(changes: Partial<RaftRecord>): void {
    this.#record = { ...this.#record, ...changes };
    this.#slots.write(encode(this.#record));
  }

  sync(): Promise<void> {
    return this.#slots.sync();
  }

  /** Writes the record, and resolves when it is durable. Rejects when the disk fails. */
  async store(changes: Partial<RaftRecord>): Promise<void> {
    this.write(changes);
    await this.sync();
  }

  close(): void {
    this.#slots.close();
  }
}

function encode({ id, hardState, members, origin }: RaftRecord): Buffer {
  const { voters, outgoing, learners, nextLearners, leavesByItself, identity = '' } = members.configuration;
  const lists = [voters, outgoing, learners, nextLearners];
  const count = lists.reduce((sum, { length }) => sum + length, 0);
  const bytes = Buffer.alloc(NUMBERS_BYTES + 1 + lists.length + count * 4 + 1 + identity.length);
  let at = bytes.writeUInt32LE(FORMAT, 0);
  const { term, vote, commit, commitTerm } = hardState;
  for (const value of [term, vote, commit, commitTerm, members.index, origin.generation, origin.index, origin.term, id])
    at = bytes.writeBigUInt64LE(BigInt(value), at);
  at = bytes.writeUInt8(Number(leavesByItself), at);
  for (const list of lists) {
    at = bytes.writeUInt8(list.length, at);
    for (const id of list) at = bytes.writeUInt32LE(id, at);
  }
  bytes.write(identity, bytes.writeUInt8(Number(members.isForced === true), at), 'latin1');
  return bytes;
}

function decode(bytes: Buffer): RaftRecord | Problem {
  if (bytes.readUInt32LE(0) > FORMAT) return { problem: 'a newer version of the broker wrote it' };
  const number = (index: number): number => Number(bytes.readBigUInt64LE(4 + index * 8));
  let at = NUMBERS_BYTES + 1;
  const list = (): number[] => {
    const ids = Array.from({ length: bytes.readUInt8(at) }, (_, index) => bytes.readUInt32LE(at + 1 + index * 4));
    at += 1 + ids.length * 4;
    return ids;
  };
  const configuration = {
    voters: list(),
    outgoing: list(),
    learners: list(),
    nextLearners: list(),
    leavesByItself: bytes.readUInt8(NUMBERS_BYTES) === 1,
  };
  const isForced = bytes[at] === 1;
  const identity = bytes.toString('latin1', at + 1);
  return {
    id: number(8),
    hardState: { term: number(0), vote: number(1), commit: number(2), commitTerm: number(3) },
    members: { index: number(4), configuration: { ...configuration, ...(identity !== '' && { identity }) }, ...(isForced && { isForced }) },
    origin: { generation: number(5), index: number(6), term: number(7) },
  };
}
