/** Writes the records of one partition into its database. */

import { PARTITIONS_PER_CLUSTER } from '../../../core/protocol/key.ts';
import { LEVELS } from '../../../core/protocol/levels.ts';
import { firstOf, type PackedRecords } from '../../partition/replica/records/packed-records.ts';
import { systemPlatform } from '../../platform/platform.ts';
import type { KnownRecord } from '../exporters/exporter.ts';
import { TargetChanged } from '../exporters/target-changed.ts';
import { SqlDatabase } from './database.ts';
import type { Dialect } from './dialect.ts';
import { COMPLETE_SINCE, forget, NEEDS_REWRITE, noteSumsIncomplete, POSITION, readNumber, remember, remembered } from './meta.ts';
import { ANY_OBJECT, noteReleases } from './object-releases.ts';
import { OpenSize } from './open-size.ts';
import { project } from './projection/all-projections.ts';
import { Tables } from './projection/tables.ts';
import { deleteSlice, type Retention } from './retention.ts';
import { hasDocuments } from './run-documents.ts';
import { prepareSchema, type SchemaUpgrade, UPGRADES } from './schema.ts';
import { beginSnapshot, endSnapshot, keepPresent } from './snapshot.ts';
import type { Database, Statements } from './statements.ts';
import { withChecksums } from './text-checksums.ts';
import { completeOldHistory, RELEASES_LEVEL } from './upgrade/old-history.ts';
import { hasChecksums } from './variable-checksums.ts';

/** Rows after which a transaction is written, so that it does not need much memory. */
const ROWS_MAX = 20_000;

/** Names in the table `meta`. */
const TERM = 'term';
const PARTITION = 'partition';
/** The name under which `meta` has the current writer and its number of batches. It detects another writer, and a repeated batch. */
const WRITER = 'writer';
/** Position and time of a record, see {@link KnownRecord}. */
const RECORD = 'record';
/** Random bytes in the name of a writer. */
const NAME_BYTES = 8;

/** Some records, and how they are to be understood. */
export interface Batch {
  readonly lastPosition: number;
  readonly firstPosition: number;
  readonly term: number;
  readonly snapshot: 'no' | 'part' | 'end';
  readonly packed: readonly PackedRecords[];
}

/** The writer of one partition. When another one opens the same database, this one must not write any more. */
export class ReadModelWriter {
  #database: Database;
  readonly #tables: Tables;
  readonly #checkedDialect: Dialect;
  readonly #upgrades: readonly SchemaUpgrade[];
  readonly #name = Buffer.from(systemPlatform.random.bytes(NAME_BYTES)).toString('hex');
  readonly #openSize = new OpenSize();
  /** Number of batches that are in the database for certain. */
  #batches = 0;
  #position = 0;
  #isInSnapshot = false;
  /** Everything up to here survives a failure of the machine. */
  #durablePosition = 0;
  #knownRecord: KnownRecord | undefined;
  #completeSinceMs = 0;
  #shortenedToMs: number | undefined;

  /**
   * Prepares a database for the records of a partition. Returns undefined if another version of the broker
   * made it, or if it is of another partition.
   */
  static async open(database: Database, partition: number, upgrades = UPGRADES): Promise<ReadModelWriter | undefined> {
    const writer = new ReadModelWriter(database, partition, upgrades);
    if (!(await database.transaction(writer.#begin(partition)))) return undefined;
    await writer.checkpoint();
    return writer;
  }

  private constructor(database: Database, partition: number, upgrades: readonly SchemaUpgrade[]) {
    this.#database = database;
    this.#checkedDialect = withChecksums(database.dialect);
    this.#upgrades = upgrades;
    this.#tables = new Tables(partition);
  }

  get database(): Database {
    return this.#database;
  }

  /**
   * Whether the files must be rewritten, because an erasure of personal data has left deleted bytes in them. It is true after the batch
   * with the erasure, and at the start if a former writer has left that undone.
   */
  get needsRewrite(): boolean {
    return this.#tables.marks.has(NEEDS_REWRITE);
  }

  /** The last record that is in the database; 0 for an empty one. */
  get position(): number {
    return this.#position;
  }

  get durablePosition(): number {
    return this.#durablePosition;
  }

  /** Finished instances that ended before this time may be missing, in milliseconds since 1970. 0: none are. */
  get completeSinceMs(): number {
    return this.#completeSinceMs;
  }

  /** If the last deletion has removed instances early to save space: the age of the youngest of them. Otherwise undefined. */
  get shortenedToMs(): number | undefined {
    return this.#shortenedToMs;
  }

  /** A recent record, by which the broker checks that this database belongs to its log. Undefined: it is empty, or has only a snapshot. */
  get knownRecord(): KnownRecord | undefined {
    return this.#knownRecord;
  }

  /**
   * Writes records in one transaction. It contains their position, so a crash neither loses nor repeats a
   * record. Rejects with {@link TargetChanged} if something else has written into the database.
   */
  async write(batch: Batch): Promise<void> {
    const { snapshot, lastPosition, firstPosition } = batch;
    if (snapshot === 'no' && this.#position > 0 && firstPosition !== this.#position + 1 && !followsCut(batch, this.#position))
      throw new TargetChanged(`expected records from position ${this.#position + 1} on, but got position ${firstPosition}`);
    try {
      await this.database.transaction(this.#apply(batch));
    } catch (error) {
      this.#tables.clear();
      throw error;
    }
    this.#batches++;
    this.#isInSnapshot = snapshot === 'part';
    if (snapshot !== 'part') this.#position = lastPosition;
  }

  /** Whether the database is behind what was written, as after a fail-over to a standby that lagged. */
  async hasLostRecords(): Promise<boolean> {
    return Number((await this.database.transaction(remembered())).get(POSITION) ?? 0) < this.#position;
  }

  /**
   * Deletes one slice of expired history, and merges old time-series rows into longer intervals. Resolves with whether there may be more.
   */
  deleteOld(retention: Retention, nowMs: number, partitions: number): Promise<boolean> {
    return this.database.transaction(this.#deleteOld(retention, nowMs, partitions));
  }

  /**
   * Makes what was written survive a failure of the machine. Returns the position that is durable then.
   */
  async checkpoint(): Promise<number> {
    const position = this.#position;
    if (await this.database.sync()) this.#durablePosition = position;
    return this.#durablePosition;
  }

  /** Goes on in a rewritten copy of the database, which has everything up to {@link position}, and closes the former one. */
  async continueIn(copy: Database): Promise<void> {
    const former = this.#database;
    this.#database = copy;
    await former.close();
    await copy.transaction(forget(NEEDS_REWRITE));
    await this.checkpoint();
  }

  async close(): Promise<void> {
    await this.checkpoint();
    await this.database.close();
  }

  get #rowDialect(): Dialect {
    return this.#tables.variables.hasChecksums ? this.#checkedDialect : this.database.dialect;
  }

  /** The value of `WRITER` in the database after so many batches of this writer. */
  #mark(batches: number): string {
    return `${this.#name}/${batches}`;
  }

  /** Creates or upgrades the tables, and takes the database over. Returns false if it cannot be used. */
  *#begin(partition: number): Statements<boolean> {
    const { dialect } = this.database;
    const complete = (marks: ReadonlyMap<string, string>): Statements<void> =>
      completeOldHistory(dialect, marks, this.#tables.sums, systemPlatform.clock.nowMs());
    if (!(yield* prepareSchema(dialect, LEVELS.min, this.#upgrades, complete))) return false;
    // This waits for the last transaction of another writer. What that has written is read behind it.
    yield remember(WRITER, this.#mark(0));
    const known = yield* remembered();
    if (Number(known.get(PARTITION) ?? partition) !== partition) return false;
    yield remember(PARTITION, partition);
    this.#position = Number(known.get(POSITION) ?? 0);
    this.#completeSinceMs = Number(known.get(COMPLETE_SINCE) ?? 0);
    this.#tables.marks = new Set(known.keys());
    const record = known.get(RECORD);
    this.#knownRecord = record === undefined ? undefined : (JSON.parse(record) as KnownRecord);
    return true;
  }

  *#apply({ snapshot, packed, lastPosition, term }: Batch): Statements<void> {
    const { dialect } = this.database;
    const known = yield* remembered(dialect.locking);
    // The last attempt was committed, and the connection broke before the answer.
    if (known.get(WRITER) === this.#mark(this.#batches + 1)) return;
    if (known.get(WRITER) !== this.#mark(this.#batches)) throw new TargetChanged('another broker writes the history of this partition');
    yield remember(WRITER, this.#mark(this.#batches + 1));
    this.#completeSinceMs = Number(known.get(COMPLETE_SINCE) ?? 0);
    this.#tables.marks = new Set(known.keys());
    // A rewrite that has failed is not repeated with each batch, but only after a further erasure.
    this.#tables.marks.delete(NEEDS_REWRITE);
    this.#tables.variables.hasChecksums = hasChecksums(dialect, known);
    this.#tables.variables.documents.areKept = hasDocuments(dialect, known);
    const isSnapshot = snapshot !== 'no';
    if (isSnapshot) this.#tables.sums.clear();
    // A snapshot is a state, and has no term.
    if (!isSnapshot) yield* checkTerm(term, Number(known.get(TERM) ?? 0));
    const nowMs = systemPlatform.clock.nowMs();
    if (isSnapshot && !this.#isInSnapshot) yield* beginSnapshot(dialect, nowMs);
    // Old feature levels did not record when references to externally stored payloads ended, so note that any may have ended by now. Only
    // partition 1 decides this, because an old release begins each added partition at the first level.
    if (!isSnapshot && this.#position === 0 && this.#tables.partition % PARTITIONS_PER_CLUSTER === 1 && beginsOldLog(packed))
      yield noteReleases(dialect, [ANY_OBJECT], nowMs);
    for (const piece of packed) {
      project(this.#tables, piece, isSnapshot);
      if (this.#tables.size > ROWS_MAX) yield* this.#writeTables(isSnapshot);
      else if (!isSnapshot) yield* this.#tables.writeEnded(this.#rowDialect);
    }
    yield* this.#writeTables(isSnapshot);
    if (snapshot === 'end') {
      yield* endSnapshot(nowMs);
      yield remember(COMPLETE_SINCE, nowMs);
      yield* noteSumsIncomplete(nowMs);
      yield noteReleases(dialect, [ANY_OBJECT], nowMs);
      this.#completeSinceMs = nowMs;
    }
    if (snapshot !== 'part') yield remember(POSITION, lastPosition);
    const record = isSnapshot ? undefined : knownRecordOf(packed);
    if (record !== undefined) yield remember(RECORD, JSON.stringify(record));
  }

  *#writeTables(isSnapshot: boolean): Statements<void> {
    const { level = 0 } = this.#tables;
    this.#tables.level = undefined;
    // In the transaction of the record that raises the level, so a crash cannot skip it.
    if (level > LEVELS.min) yield* prepareSchema(this.database.dialect, level, this.#upgrades);
    if (isSnapshot) yield* keepPresent(this.database.dialect, this.#tables.keys());
    yield* this.#tables.write(this.#rowDialect, isSnapshot);
  }

  *#deleteOld(retention: Retention, nowMs: number, partitions: number): Statements<boolean> {
    const { dialect } = this.database;
    this.#shortenedToMs = undefined;
    // Delete nothing from a shared database before the first batch: it may yet turn out to belong to another cluster. A local file is
    // cleaned up anyway, because on a full disk it gets no batch.
    const known = this.#batches > 0 || this.database instanceof SqlDatabase ? yield* remembered(dialect.locking) : undefined;
    if (known?.get(WRITER) !== this.#mark(this.#batches)) return false;
    const hasOldSums = yield* this.#tables.sums.rollUp(dialect, nowMs);
    const hasMore = yield* deleteSlice(dialect, retention, nowMs, partitions, this.#openSize);
    const sinceMs = (yield* readNumber(COMPLETE_SINCE)) ?? 0;
    if (sinceMs > Math.max(Number(known.get(COMPLETE_SINCE) ?? 0), nowMs - retention.keepMs)) this.#shortenedToMs = nowMs - sinceMs;
    return hasMore || hasOldSums;
  }
}

/**
 * Whether a jump of positions is harmless: the batch begins the log after a standby's planned promotion, and the history has all records
 * from before it.
 */
function followsCut({ packed: [piece] }: Batch, position: number): boolean {
  const first = piece && firstOf(piece);
  return first?.valueType === 'TIMELINE' && first.value.promotion === 'PLANNED' && first.value.cutPosition <= position;
}

/** Whether a log begins at a feature level that did not record the ends of references to externally stored payloads. */
function beginsOldLog([piece]: readonly PackedRecords[]): boolean {
  const first = piece && firstOf(piece);
  return first !== undefined && (first.valueType !== 'PARTITION' || first.value.level < RELEASES_LEVEL);
}

/** A leader that was replaced must not write any more. */
function* checkTerm(term: number, known: number): Statements<void> {
  if (term < known) throw new Error(`Expected records of term ${known} or later, but got term ${term}`);
  if (term > known) yield remember(TERM, term);
}

/** Returns one of the latest records of a batch; undefined if there is none. */
function knownRecordOf(packed: readonly PackedRecords[]): KnownRecord | undefined {
  const piece = packed.findLast(({ bytes }) => bytes.length > 0);
  const first = piece && firstOf(piece);
  return first && { position: first.position, timestampMs: first.timestampMs };
}
