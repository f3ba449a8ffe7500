/**
 * The table of named requests between brokers, each with the feature level that introduced it. They travel as JSON under
 * the topic `admin`; hot paths have topics and codecs of their own.
 *
 * Brokers of different releases exchange them. So a request only gains optional fields, and any other change is a new row
 * with a new level.
 */
import type { JobRun, PartitionStatus } from '../../partition/replica/partition.ts';
import type { Provenance } from './provenance.ts';

/** What a request carries, and what it is answered with. */
export interface Exchange<Request extends object, Response extends object> {
  readonly request: Request;
  readonly response: Response;
}

export type Empty = Readonly<Record<string, never>>;

export interface OfPartition {
  readonly partitionId: number;
}

/**
 * The types of the requests by name. The folder that owns the types of a request adds it here with `declare module`, so this
 * layer need not import that folder. A request can be sent or answered only if it is both here and in {@link REQUESTS}.
 */
export interface Exchanges {
  positions: Exchange<Empty, readonly (PartitionStatus & { readonly isStopping?: true })[]>;
  folder: Exchange<Empty, { readonly folderId: string }>;
  clock: Exchange<Empty, { readonly nowMs: number; readonly timeZone: string }>;
  identity: Exchange<Provenance, Provenance & { readonly isLeading: boolean }>;
  votingSince: Exchange<OfPartition, { readonly index: number }>;
  nextJobs: Exchange<OfPartition & { readonly tenantId: string; readonly type: string }, { readonly runs?: readonly JobRun[] | undefined }>;
  referencedObjects: Exchange<OfPartition & { readonly after: string }, readonly string[]>;
  openReplica: Exchange<OfPartition, Empty>;
  pollGroups: Exchange<Empty, Empty>;
}

/** Every request by its name on the wire. Any of them can also end with a `Problem`. */
export const REQUESTS = {
  /** The status of the broker's replicas, with their positions. */
  positions: { level: 0 },
  /** The id of the broker's data folder. */
  folder: { level: 0 },
  /** The broker's system time and time zone. */
  clock: { level: 0 },
  /** Exchanges the cluster identity. `isLeading`: the broker leads some partition. */
  identity: { level: 0 },
  /** Whether a partition exists already, or is founded by the brokers that start now. */
  firstStart: { level: 0 },
  /** The position of the newest change of members, if the broker's replica votes; else 0. */
  votingSince: { level: 0 },

  /** To a leader: the replicas of its partition. */
  group: { level: 0 },
  /** To a leader: takes the next step to make a replica a voter. */
  join: { level: 0 },
  /** To a leader: takes the next step to remove the replica of a broker. */
  leave: { level: 0 },
  /** Opens an empty replica, which then joins its group. */
  openReplica: { level: 0 },
  /** Makes the broker compare its replicas with their groups now. */
  pollGroups: { level: 0 },
  /** The members of the broker's partitions, and the progress of those that it leads. */
  groupReports: { level: 0 },

  /** To the leader of partition 1: begins or changes a removal of partitions, and says how far it is. */
  partitionRemoval: { level: 2 },
  /** What is left in the partitions that the broker leads. */
  removalReports: { level: 2 },

  /** The status of the broker's exporters. */
  exporterStates: { level: 0 },
  /** Pauses, resumes or drops an exporter. `isKnown`: the broker has an exporter of this name. */
  exporter: { level: 0 },
  /** The position that the broker has stored for an exporter. */
  exporterPosition: { level: 0 },

  /** The archive of the partitions that the broker leads. `isOn` is false if it runs without one. `quietMs`: time since its last record. */
  archiveStatus: { level: 1 },
  /** To a leader: writes a base, a full copy of state and history, to the archive (the continuous backup). */
  takeBase: { level: 1 },
  /** To a leader: answers when it has seen in the archive that a time can be restored. `partitionCount`: for all partitions. */
  archiveUpTo: { level: 1 },
  /**
   * After a restore or promotion: records in the archive that this cluster replaces the former one. `refusal`: why it must not be resumed.
   */
  archiveTakeover: { level: 3 },
  /** To a leader: answers when the archive has all that the leader has processed, so that any promoted standby would have it, too. */
  archiveBarrier: { level: 2 },

  /** What the partitions that the broker leads add to the status report that the cluster gives its fleet. */
  fleetReports: { level: 2 },
  /** To a leader: commands of another cluster, in base64. */
  linkCommands: { level: 2 },
  /** Another cluster may have lost commands, so the broker's partitions repeat their requests. */
  linkReturned: { level: 2 },
  /** The random id by which other clusters tell the broker's process from a clone. */
  linkProcess: { level: 3 },

  /** The workers that are connected to the member. An empty type, or no tenants, stands for all. */
  workers: { level: 2 },
  /** To a leader: the waiting jobs of a type, in the order in which it will activate them. */
  nextJobs: { level: 2 },
  /** When the member has sent a job to workers. The key is in decimal digits. */
  jobDeliveries: { level: 2 },

  /** To the leader of partition 1: claims the right to refresh a login session, so that only one member does, or posts the result. */
  postRefresh: { level: 3 },

  /** To a leader: the externally stored payloads that the partition's state still refers to, so that they are not deleted. */
  referencedObjects: { level: 4 },

  /** A query of the read model of one partition. */
  query: { level: 0 },
  /** The history that the broker can give. `isKept` is false if it runs without a read model. */
  history: { level: 0 },
  /** Whether the broker can give up its replica without a loss of history. */
  historyIsCopied: { level: 0 },
} satisfies Record<string, { readonly level: number }>;

export type RequestName = keyof typeof REQUESTS & keyof Exchanges;
export type RequestOf<Name extends RequestName> = Exchanges[Name]['request'];
export type ResponseOf<Name extends RequestName> = Exchanges[Name]['response'];
