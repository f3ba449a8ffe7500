/**
 * The table of named requests between brokers: what each carries, what it answers, and the feature level that
 * introduced it. They travel as JSON under the topic `admin`; hot paths have topics and codecs of their own.
 *
 * Brokers of different releases exchange these types. So a row only gains optional fields, and any other change is a
 * new row with a new level. This file imports types only, which is why it may name the layers above it.
 */

import type { ConnectedWorker, JobDelivery } from '@millrace/proto/v1/workers';
import type { ReportDetails } from '../../../core/engine/fleet/report.ts';
import { type Location } from '../../../core/membership/properties.ts';
import type { ArchiveStatus, TakenBase } from '../../downstream/archive/writing/partition-archiver.ts';
import type { ExporterStatus } from '../../downstream/exporters/exporter-thread.ts';
import type { ExporterChange } from '../../downstream/exporters/exporters.ts';
import type { GivenHistory } from '../../downstream/read-model/copy/copied-pages.ts';
import type { PartialAnswer } from '../../downstream/read-model/local-answers.ts';
import type { Question } from '../../downstream/read-model/questions/thread-messages.ts';
import type { QuestionOptions, QuestionProblem } from '../../downstream/read-model/questions.ts';
import type { Carried, LeaderReport, LinkAddress } from '../../gateway/link/member-cluster.ts';
import type { LeaderRemovalReport, RemovalAnswer, RemovalOrder } from '../../gateway/service/admin/removal/removal-progress.ts';
import type { RefreshNote, RefreshState } from '../../gateway/service/authorization/refresh-board.ts';
import type { JobRun, PartitionStatus } from '../../partition/replica/partition.ts';
import type { Group, GroupRequest, Step } from '../groups/group-changes.ts';
import type { GroupReport } from '../groups/group-reports.ts';
import type { Provenance } from './provenance.ts';

/** A row of the table. */
interface Row<Request, Response> {
  /** The feature level that introduced the request. */
  readonly level: number;
  /** Carries the types. It has no value at run time. */
  readonly types?: { readonly request: Request; readonly response: Response };
}

function since<Request extends object, Response extends object>(level: number): Row<Request, Response> {
  return { level };
}

type Empty = Readonly<Record<string, never>>;

interface OfPartition {
  readonly partitionId: number;
}

/** What a broker knows about the founding of a partition. */
interface Founding {
  /** The size of the cluster and the number of replicas that the broker was started with. */
  readonly shape: string;
  /** Whether the group of the partition existed before the data folder of the broker that asks. */
  readonly exists: boolean;
  readonly folderId: string;
  /** The identity of the cluster, if the broker has it. */
  readonly identity: string | undefined;
  /** The identity for a new cluster. Only broker 0 proposes one. */
  readonly proposal: string | undefined;
  readonly location: Location;
  /** The brokers with which the broker has begun the partition, if it has. */
  readonly nodeIds: readonly number[] | undefined;
}

interface GroupReports {
  readonly groups: readonly GroupReport[];
  /** Why replicas of the broker are not ready, by partition id. */
  readonly problems: readonly (readonly [number, string])[];
}

interface Query {
  /** The number in the upper bits of the partition's keys. */
  readonly number: number;
  readonly question: Question;
  readonly visible: QuestionOptions['visible'];
  readonly timeoutMs: number | undefined;
  /** Positions in decimal digits. */
  readonly after: readonly { readonly partitionId: number; readonly position: string }[];
}

/** The content of files is in base64. `isAbsent`: the broker does not keep this history. */
type QueryResult =
  | (Omit<PartialAnswer, 'answers'> & { readonly answers: readonly unknown[] })
  | { readonly refusal: QuestionProblem; readonly isAbsent?: boolean };

/** Every request by its name on the wire. Any of them can also end with a `Problem`. */
export const REQUESTS = {
  /** The status of the broker's replicas, with their positions. */
  positions: since<Empty, readonly PartitionStatus[]>(0),
  /** The id of the broker's data folder. */
  folder: since<Empty, { readonly folderId: string }>(0),
  /** The broker's system time and time zone. */
  clock: since<Empty, { readonly nowMs: number; readonly timeZone: string }>(0),
  /** Exchanges the cluster identity. `isLeading`: the broker leads some partition. */
  identity: since<Provenance, Provenance & { readonly isLeading: boolean }>(0),
  /** Whether a partition exists already, or is founded by the brokers that start now. */
  firstStart: since<OfPartition & { readonly folderId: string }, Founding>(0),
  /** The position of the newest change of members, if the broker's replica votes; else 0. */
  votingSince: since<OfPartition, { readonly index: number }>(0),

  /** To a leader: the replicas of its partition. */
  group: since<GroupRequest, Group>(0),
  /** To a leader: takes the next step to make a replica a voter. */
  join: since<GroupRequest, Step>(0),
  /** To a leader: takes the next step to remove the replica of a broker. */
  leave: since<GroupRequest, Step>(0),
  /** Opens an empty replica, which then joins its group. */
  openReplica: since<OfPartition, Empty>(0),
  /** Makes the broker compare its replicas with their groups now. */
  pollGroups: since<Empty, Empty>(0),
  /** The members of the broker's partitions, and the progress of those that it leads. */
  groupReports: since<Empty, GroupReports>(0),

  /** To the leader of partition 1: begins or changes a removal of partitions, and says how far it is. */
  partitionRemoval: since<{ readonly order: RemovalOrder | undefined }, RemovalAnswer>(2),
  /** What is left in the partitions that the broker leads. */
  removalReports: since<Empty, readonly LeaderRemovalReport[]>(2),

  /** The status of the broker's exporters. */
  exporterStates: since<Empty, readonly ExporterStatus[]>(0),
  /** Pauses, resumes or drops an exporter. `isKnown`: the broker has one of this name. */
  exporter: since<ExporterChange, { readonly isKnown: boolean }>(0),
  /** The position that the broker has stored for an exporter. */
  exporterPosition: since<OfPartition & { readonly name: string }, { readonly position?: number | undefined }>(0),

  /** The archive of the partitions that the broker leads. `isOn` is false if it runs without one. `quietMs`: time since its last record. */
  archiveStatus: since<
    Empty,
    { readonly isOn: boolean; readonly partitions: readonly ArchiveStatus[]; readonly quietMs?: number | undefined }
  >(1),
  /** To a leader: copies state and history to the archive. */
  takeBase: since<OfPartition, TakenBase>(1),
  /** To a leader: answers when it has seen in the archive that a time can be restored. `partitionCount`: for all partitions. */
  archiveUpTo: since<OfPartition & { readonly timeMs: number; readonly partitionCount?: number }, Empty>(1),
  /** Records in the archive that this timeline is the cluster. `refusal`: why it must not be resumed. */
  archiveTakeover: since<Empty, { readonly refusal?: string | undefined }>(3),
  /** To a leader: answers when every standby that is promoted will have what it has processed. */
  archiveBarrier: since<OfPartition, Empty>(2),

  /** What the partitions that the broker leads add to the report of the cluster. */
  fleetReports: since<ReportDetails, readonly LeaderReport[]>(2),
  /** To a leader: commands of another cluster, in base64. */
  linkCommands: since<{ readonly address: LinkAddress; readonly commands: string }, Carried>(2),
  /** Another cluster may have lost commands, so the broker's partitions repeat their requests. */
  linkReturned: since<Empty, Empty>(2),

  /** The workers that are connected to the member. An empty type, or no tenants, stands for all. */
  workers: since<
    { readonly type: string; readonly tenantIds: readonly string[] },
    { readonly workers: readonly ConnectedWorker[]; readonly gaps: readonly string[] }
  >(2),
  /** To a leader: the jobs that it gives out next. See `Partition.nextJobs`. */
  nextJobs: since<OfPartition & { readonly tenantId: string; readonly type: string }, { readonly runs?: readonly JobRun[] | undefined }>(2),
  /** When the member has sent a job to workers. The key is in decimal digits. */
  jobDeliveries: since<{ readonly jobKey: string }, { readonly deliveries: readonly JobDelivery[] }>(2),

  /** To the leader of partition 1: claims the refresh of a session, or posts its result. */
  postRefresh: since<RefreshNote, RefreshState>(3),

  /** A query of the read model of one partition. */
  query: since<Query, QueryResult>(0),
  /** The history that the broker can give. `isKept` is false if it runs without a read model. */
  history: since<OfPartition, GivenHistory & { readonly isKept: boolean }>(0),
  /** Whether the broker can give up its replica without a loss of history. */
  historyIsCopied: since<OfPartition, Step>(0),
};

export type RequestName = keyof typeof REQUESTS;
export type RequestOf<Name extends RequestName> = NonNullable<(typeof REQUESTS)[Name]['types']>['request'];
export type ResponseOf<Name extends RequestName> = NonNullable<(typeof REQUESTS)[Name]['types']>['response'];
