/** The messages between the broker and the thread of an exporter. */
import type { PackedRecords } from '../../partition/replica/records/packed-records.ts';
import type { Trouble } from './export-troubles.ts';
import type { BatchSize, ExportedPartition, KnownRecord, ReplicaFate } from './exporter.ts';
import type { ExporterSpec } from './exporter-spec.ts';

/** What a thread gets when it starts. */
export interface ThreadSettings {
  readonly spec: ExporterSpec;
  readonly folder: string;
  readonly clusterId: number;
  readonly brokerVersion: string;
  /** Shared memory with the latest time that a majority of the brokers has confirmed. Undefined for a single broker. */
  readonly trustedTime: SharedArrayBuffer | undefined;
}

/** A job type whose jobs wait, and that no worker serves. */
export interface UnservedJobs {
  readonly type: string;
  readonly tenantId: string;
  readonly waiting: number;
}

/** The jobs of a type and a process that fail again and again. */
export interface FailingJobs {
  readonly type: string;
  readonly tenantId: string;
  readonly processDefinitionId: string;
  readonly retrying: number;
  readonly error: string;
}

export type ToThread =
  /** Only for an exporter of alerts. */
  | { readonly kind: 'unserved'; readonly types: readonly UnservedJobs[] }
  | { readonly kind: 'failing'; readonly types: readonly FailingJobs[] }
  /** Open a partition, and answer with its position. The thread repeats `feedId` in its messages about this export. */
  | { readonly kind: 'open'; readonly partition: ExportedPartition; readonly feedId: number }
  /** If a batch is failing, write its first failing record to the dead-letter file, and go on. */
  | { readonly kind: 'skip'; readonly partitionId: number }
  | {
      readonly kind: 'records';
      readonly partitionId: number;
      readonly records: readonly PackedRecords[];
      readonly snapshot: 'no' | 'part' | 'end';
    }
  /** End the export of a partition. With a `fate`, this broker has no replica of it any more. */
  | { readonly kind: 'detach'; readonly partitionId: number; readonly fate: ReplicaFate | undefined }
  | { readonly kind: 'close' };

/** What the export of one partition says. */
export type FromExport = { readonly partitionId: number } & (
  | {
      readonly kind: 'opened';
      /** Undefined when the target does not know how far it is. */
      readonly position: number | undefined;
      readonly knownRecord: KnownRecord | undefined;
      readonly completeSinceMs: number | undefined;
      readonly erasureProblem?: string | undefined;
    }
  /** The target does not hold the expected records. The thread stops exporting the partition until it is opened again. */
  | { readonly kind: 'changed'; readonly reason: string }
  /** Records with so many bytes were exported. */
  | {
      readonly kind: 'exported';
      readonly position: number;
      readonly durablePosition: number;
      readonly completeSinceMs: number | undefined;
      readonly erasureProblem?: string | undefined;
      readonly bytes: number;
    }
  /** A call has failed. After a pause the thread says `calling`, and tries again. */
  | ({ readonly kind: 'trouble' } & Trouble)
  | { readonly kind: 'calling' }
  /** The record with this id is in the dead-letter file. */
  | { readonly kind: 'deadLetter'; readonly id: string; readonly reason: string }
);

export type FromThread =
  /** The exporter was created. `batch`: how many records it wants at once. */
  | { readonly kind: 'ready'; readonly batch: BatchSize }
  /** `feedId` tells a late message of an earlier export of the partition from those of the present one. */
  | (FromExport & { readonly feedId: number })
  | { readonly kind: 'log'; readonly level: 'info' | 'warn'; readonly message: string }
  | { readonly kind: 'closed' };
