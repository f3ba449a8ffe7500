/**
 * The interface of exporters. An exporter gets the committed records of all partitions and writes
 * them somewhere else. It runs in a thread of its own.
 *
 * ```js
 * // count-incidents.mjs, started with --exporter incidents:./count-incidents.mjs?values=INCIDENT
 * export function createExporter({ log }) {
 *   let count = 0;
 *   return {
 *     async export(batch) {
 *       for (const record of batch.records()) if (record.intent === 'CREATED') count++;
 *       log.info(`${count} incidents since the start`);
 *     },
 *   };
 * }
 * ```
 */
import type { PackedRecords } from '../../partition/replica/records/packed-records.ts';

/** What the module of an exporter exports. */
export interface ExporterModule {
  /**
   * Creates the exporter when the broker starts. An error ends the start of the broker, so check the
   * options here. Do not wait for the target here, because it may be down.
   */
  createExporter(context: ExporterContext): Exporter | Promise<Exporter>;
}

/** What the broker tells an exporter about itself. */
export interface ExporterContext {
  /** The name in front of the colon in `--exporter`. */
  readonly name: string;
  /** The options behind the question mark, without those that the broker handles itself. */
  readonly options: Readonly<Record<string, string>>;
  /** A folder for files of this exporter. It exists. */
  readonly folder: string;
  /** Writes to the log of the broker, with the name of the exporter. */
  readonly log: ExporterLog;
  /**
   * The time for decisions that cannot be undone, such as deleting old data, in milliseconds since 1970. Returns undefined
   * while the other brokers do not confirm the clock of this one. The broker always passes it.
   */
  trustedNowMs?(): number | undefined;
}

/** Writes messages to the log of the broker. */
export interface ExporterLog {
  info(message: string): void;
  warn(message: string): void;
}

/** One exporter. The broker calls its methods one after the other for each partition. */
export interface Exporter {
  /** How many records the broker collects for one call of {@link export}. Default: 1 MiB, no delay. */
  readonly batch?: Partial<BatchSize>;
  /**
   * Prepares the target for a partition and returns the position of the last record that it has, if
   * it knows. Otherwise the broker remembers the position, and after a crash it may export some
   * records again. An error is repeated like one of {@link export}.
   */
  open?(partition: ExportedPartition): Promise<number | TargetPosition | undefined>;
  /**
   * Writes records to the target. When the promise resolves, the broker may delete them from the
   * log. When it rejects, the broker waits and calls again with the same records. When it takes longer
   * than the option `callTimeout`, the broker ends the thread and creates the exporter again.
   */
  export(batch: ExportBatch): Promise<ExportResult | void>;
  /**
   * Tells whether the target lacks records that it has confirmed, as a database does after a fail-over. The broker asks every
   * ten seconds while there is nothing to export, and calls {@link open} again after true. An error counts as false.
   */
  hasLostRecords?(partition: ExportedPartition): Promise<boolean>;
  /**
   * Deletes what the exporter has on this broker for a partition, because the broker has no replica of it any more.
   * `fate` is `setAside` when the broker keeps the data of the replica for an operator; the exporter should do so, too.
   */
  remove?(partitionId: number, fate?: ReplicaFate): Promise<void>;
  /** Closes connections. */
  close?(): Promise<void>;
}

/** What has become of the data of a replica that a broker does not have any more. */
export type ReplicaFate = 'deleted' | 'setAside';

/** What a target has. */
interface TargetHistory {
  /**
   * Finished things that ended before this time may be missing at the target, in milliseconds since 1970. 0: it has
   * everything. The broker shows it to operators, if the exporter knows it.
   */
  readonly completeSinceMs?: number;
  /** Only of the broker's own history: why its files still have erased data. */
  readonly erasureProblem?: string | undefined;
}

/** How far a target is, for an exporter whose target can also show which log its records came from. */
export interface TargetPosition extends TargetHistory {
  /** The last position that the target has. Undefined: the broker remembers how far it is. */
  readonly position: number | undefined;
  /** One of the latest records that it has. The broker exports nothing if its log has another one there. */
  readonly knownRecord: KnownRecord | undefined;
}

export interface KnownRecord {
  readonly position: number;
  /** Undefined: the target does not tell it, so the log only has to be as long. */
  readonly timestampMs: number | undefined;
}

/** How many records an exporter gets at once. */
export interface BatchSize {
  /** Records of about so many bytes are exported together when more of them wait. */
  readonly bytes: number;
  /**
   * When an exporter has all records, the next one waits so long for others, in milliseconds. A query
   * that waits for a record ends the delay.
   */
  readonly delayMs: number;
}

/** The partition that records come from. */
export interface ExportedPartition {
  /** As operators count partitions: from 1. It is in every record. */
  readonly partitionId: number;
  /** The number in the upper bits of keys. */
  readonly number: number;
  /** The number of the partition that makes the keys of definitions. */
  readonly deploymentPartition: number;
}

/** What an exporter says about a batch that it has written. */
export interface ExportResult extends TargetHistory {
  /**
   * The target loses nothing up to this position, even when the machine fails. Default: the last
   * position of the batch.
   */
  readonly durablePosition?: number;
}

/** Some records of one partition that follow each other. */
export interface ExportBatch {
  readonly partition: ExportedPartition;
  readonly firstPosition: number;
  readonly lastPosition: number;
  /** The term of the leader that wrote the last record. It never decreases. */
  readonly term: number;
  /**
   * Whether the records describe the state instead of the log: one event for each thing that exists,
   * all with the same position. `end`: the last batch of a snapshot.
   */
  readonly snapshot: 'no' | 'part' | 'end';
  /** Returns the records that the options `values` and `types` select. */
  records(): Iterable<ExportedRecord>;
  /**
   * Gives up a record that the target will never take: writes it to the file `dead-letters.jsonl` in the folder of the
   * exporter, and counts it in a metric. Not for a target that is down. Throws if the file cannot take it.
   * The broker always provides it; a batch that a test builds may leave it out.
   */
  deadLetter?(record: ExportedRecord, reason: string): void;
  /** All records in the binary form of the log, for exporters of the broker itself. */
  readonly packed: readonly PackedRecords[];
}

/** A batch as the broker builds it. */
export type BrokerBatch = Required<ExportBatch>;

/** A record as exporters see it. */
export interface ExportedRecord {
  /** Unique in the cluster, and the same when the record is exported again. */
  readonly id: string;
  readonly brokerVersion: string;
  readonly partitionId: number;
  /** Unique in its partition, but for the records of a snapshot. */
  readonly position: number;
  /** Decimal digits. */
  readonly key: string;
  readonly timestampMs: number;
  readonly recordType: 'COMMAND' | 'EVENT' | 'COMMAND_REJECTION';
  readonly valueType: string;
  readonly intent: string;
  /** The whole record as one line of JSON, in the form that Zeebe's exporters write. */
  readonly json: string;
}
