/**
 * Asks the brokers of one cluster how far their histories are with erasing a customer's data, and which archives and exporters have copies.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { READ_MODEL } from '../../../downstream/exporters/exporter-spec.ts';
import type { PositionToken } from '../../../downstream/read-model/queries.ts';
import type { BrokerView, ExporterView, GatewayContext } from '../context/gateway-context.ts';
import type { ErasureView } from '../context/repairs.ts';
import type { Requester } from '../context/submit.ts';
import { NO_HISTORY } from '../dispatch/queries.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { latestPosition } from '../routing/latest-position.ts';
import { seesAllTenants } from './erasure-denial.ts';

/** The position of an erasure, by the id of its partition. */
type Awaited = ReadonlyMap<number, number>;

type Progress = Pick<ErasureView, 'pending' | 'problems'>;

export async function inspectErasure(
  positions: readonly PositionToken[],
  context: GatewayContext,
  requester: Requester,
): Promise<ErasureView | Refusal> {
  if (context.readModel?.() === undefined) return NO_HISTORY;
  const { all } = context.router;
  const awaited: Awaited = new Map(
    all.flatMap(({ id, number }) =>
      positions.filter(({ partitionId }) => partitionId === number).map(({ position }) => [id, Number(position)]),
    ),
  );
  const [processed, brokers, archive = []] = await Promise.all([
    Promise.all(all.map(latestPosition)).catch((error: Error) => refuse(status.UNAVAILABLE, error.message)),
    context.cluster.askBrokers(),
    context.archive?.status(),
  ]);
  if (isProblem<Refusal>(processed)) return processed;
  const exporters = brokers.flatMap((broker) => broker.exporters ?? []);
  const hasPostgres = exporters.some(({ isSharedHistory }) => isSharedHistory === true);
  const progress = hasPostgres ? [progressOfShared(exporters, awaited)] : brokers.map((broker) => progressOf(broker, awaited));
  return {
    processed,
    pending: progress.flatMap(({ pending }) => pending),
    problems: progress.flatMap(({ problems }) => problems),
    hasPostgres,
    seesAllTenants: seesAllTenants(requester),
    identities: [context.cluster.storeOwner ?? []].flat(),
    archiveKeptMs: BigInt(archive.length === 0 ? 0 : Math.max(...archive.map(({ keptMs = -1 }) => keptMs))),
    exporters: [...new Set(exporters.map(({ name }) => name))].filter((name) => name !== READ_MODEL),
  };
}

/** The progress of one broker. With SQLite, each replica has a history file of its own. */
function progressOf({ nodeId, alive, partitions, exporters }: BrokerView, awaited: Awaited): Progress {
  const ids = partitions.map(({ id }) => id).filter((id) => awaited.has(id));
  if (ids.length === 0) return { pending: [], problems: [] };
  if (!alive) return { pending: [], problems: [`broker ${nodeId} is down, and erases its history when it is back`] };
  const history = exporters?.find(({ name }) => name === READ_MODEL);
  if (history === undefined) return { pending: [`broker ${nodeId} does not answer for its history`], problems: [] };
  const reached = history.partitions.filter(({ partitionId, position }) => position >= (awaited.get(partitionId) ?? Infinity));
  const late = ids.filter((id) => !reached.some(({ partitionId }) => partitionId === id));
  if (late.length > 0 && history.state === 'paused')
    return { pending: [], problems: [`the history of broker ${nodeId} is paused, and erases when it is resumed`] };
  const cause = history.reason === '' ? '' : `: ${history.reason}`;
  return {
    pending: late.length === 0 ? [] : [`the history of broker ${nodeId} is not done with partition ${late.join(', ')}${cause}`],
    problems: reached.flatMap(({ partitionId, erasureProblem: problem }) =>
      problem === undefined ? [] : `the history of partition ${partitionId} on broker ${nodeId} still has erased data, because ${problem}`,
    ),
  };
}

/** The progress of a history in PostgreSQL, which all brokers share. Only the leader of a partition writes to it. */
function progressOfShared(exporters: readonly ExporterView[], awaited: Awaited): Progress {
  const feeds = exporters.flatMap(({ name, partitions }) => (name === READ_MODEL ? partitions : []));
  const late = [...awaited].filter(([id, wanted]) => !feeds.some(({ partitionId, position }) => partitionId === id && position >= wanted));
  const problems = feeds.flatMap(({ partitionId, position, erasureProblem: problem }) =>
    problem === undefined || position < (awaited.get(partitionId) ?? Infinity)
      ? []
      : `the history of partition ${partitionId} in PostgreSQL still has erased data, because ${problem}`,
  );
  return { pending: late.map(([id]) => `the history in PostgreSQL is not done with partition ${id}`), problems };
}
