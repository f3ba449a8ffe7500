/**
 * Decides from the reports of all leaders how far a removal of partitions is, and what its next step waits for. The partitions are first
 * drained of instances and messages, then closed to clients, and then deleted.
 */
import { isInFleet, type RemovalReport } from '../../../../core/engine/fleet/removal-report.ts';
import type { OpenRemoval } from '../../../../core/engine/state/partition-removal.ts';
import type { State } from '../../../../core/engine/state/state.ts';

export interface DrainStatus {
  /** Whether the last pass has left only instances that cannot move. */
  readonly isBlocked: boolean;
  /** Keys are in decimal digits. */
  readonly unmovable: readonly { readonly key: string; readonly reason: string }[];
}

/** What the leader of a partition says. */
export interface LeaderRemovalReport extends RemovalReport, DrainStatus {
  readonly partitionId: number;
  readonly term: number;
  readonly lastPosition: number;
  readonly processedPosition: number;
  /** Who lacks records of its log, as "exporter NAME" or "the archive". */
  readonly lateReaders: readonly string[];
}

/** The progress as operators see it. `waits` says what the next step waits for; if it is empty, the step can be taken. */
export interface RemovalProgress extends Pick<OpenRemoval, 'partitionCount' | 'previousCount'>, Pick<DrainStatus, 'unmovable'> {
  readonly instances: number;
  readonly messages: number;
  readonly drained: boolean;
  readonly blocked: boolean;
  readonly waits: readonly string[];
}

/** What an operator asks for. */
export interface RemovalOrder extends Pick<OpenRemoval, 'partitionCount' | 'dropsHistory' | 'allowsSignals'> {
  readonly isDryRun: boolean;
  readonly actor: string | undefined;
}

/** Both fields are absent if no removal is under way. */
export interface RemovalAnswer {
  readonly progress?: RemovalProgress;
  readonly refusal?: string;
}

/** `first`: the state of partition 1. `reports`: by partition id, of the leaders that have answered. */
export function progressOf(open: OpenRemoval, first: State, reports: ReadonlyMap<number, LeaderRemovalReport>): RemovalProgress {
  const { partitionCount, previousCount, isClosed } = open;
  const all = [...reports.values()];
  const removed = all.filter(({ partitionId }) => partitionId > partitionCount);
  const occupied = removed.filter(({ instances }) => instances > 0);
  const silent = Array.from({ length: previousCount }, (_, index) => index + 1).filter((id) => !reports.has(id));
  const routing = routingWait(first, partitionCount);
  const untilDrained = [
    ...silent.map((id) => `partition ${id} has no leader that answers`),
    ...(first.timeline.isPaused ? ["the cluster is paused after a restore: run 'millrace admin resume'"] : []),
    ...(routing === undefined ? [] : [routing]),
  ];
  // A partition that has not received the latest change of the removal reports on the previous one, so it does not count as blocked yet.
  const isCurrent = occupied.every(({ partitionId }) => first.distributions.oldestFor(partitionId) === undefined);
  return {
    partitionCount,
    previousCount,
    instances: removed.reduce((sum, { instances }) => sum + instances, 0),
    messages: removed.reduce((sum, { messages }) => sum + messages, 0),
    drained: untilDrained.length + occupied.length === 0,
    blocked: untilDrained.length === 0 && occupied.length > 0 && isCurrent && occupied.every(({ isBlocked }) => isBlocked),
    unmovable: all.flatMap(({ instances, unmovable }) => (instances > 0 ? unmovable : [])),
    waits: [
      ...untilDrained,
      ...occupied.map(({ partitionId }) => `partition ${partitionId} has running instances`),
      ...(isClosed ? deletionWaits(all, removed) : routing === undefined ? closingWaits(first, all) : []),
    ],
  };
}

function routingWait(first: State, partitionCount: number): string | undefined {
  const { row } = first.routing;
  if (row?.partitionCount === partitionCount)
    return row.previousCount === partitionCount || row.completedAtMs !== undefined ? undefined : 'messages are moving';
  return isInFleet(first) ? FLEET_WAIT : `the last change of the partitions must settle first${untilSettled(first)}`;
}

const FLEET_WAIT = 'the cluster has joined a fleet, whose clusters may address all its partitions';

function untilSettled({ routing }: State): string {
  const atMs = routing.settling.next();
  return atMs === undefined ? '' : `, until ${new Date(atMs).toISOString()}`;
}

function closingWaits(first: State, all: readonly LeaderRemovalReport[]): readonly string[] {
  return [
    ...(all.every(({ isSettled }) => isSettled) ? [] : [`the partitions answer repeated requests${untilSettled(first)}`]),
    ...(isInFleet(first) ? [FLEET_WAIT] : []),
  ];
}

function deletionWaits(all: readonly LeaderRemovalReport[], removed: readonly LeaderRemovalReport[]): readonly string[] {
  return [
    ...all.flatMap(({ partitionId, isClosed, hasOpenRequests }) =>
      isClosed && !hasOpenRequests ? [] : `partition ${partitionId} still exchanges requests with another one`,
    ),
    ...removed.flatMap(({ partitionId, lateReaders }) =>
      lateReaders.map((reader) => `${reader} lacks records of partition ${partitionId}`),
    ),
  ];
}

declare module '../../../cluster/peers/requests.ts' {
  interface Exchanges {
    partitionRemoval: Exchange<{ readonly order: RemovalOrder | undefined }, RemovalAnswer>;
    removalReports: Exchange<Empty, readonly LeaderRemovalReport[]>;
  }
}
