/**
 * Opens the replica of a partition on this broker: its Raft file (term, vote and members), its log and its state store. It starts the
 * replica, and returns the interface that the rest of the broker uses.
 */

import { partitionReport } from '../../../core/engine/fleet/report.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { EMPTY_CONFIGURATION } from '../../../core/raft/configuration.ts';
import { openRocksStore } from '../store/rocksdb-store.ts';
import { leasesOfGateway } from './jobs/gateway-leases.ts';
import type { OpenedPartition, OpenPartitionOptions, ReplicaOptions } from './open-options.ts';
import { FIRST_POSITION } from './raft/raft-entries.ts';
import { type Origin, RaftFile, type RaftRecord } from './raft/raft-file.ts';
import { Replica } from './replica.ts';
import { lostRecordProblem, removeOtherFolders } from './snapshot/snapshot-install.ts';
import { engineConfigOf, type OpenStore, openLogAndState, type Replicate } from './state/log-and-state.ts';

/** The group of a partition that only this broker has. */
const ALONE: ReplicaOptions = {
  id: 1,
  firstMembers: [1],
  send: () => {},
  hasFailed: () => false,
  askForSnapshot: () => Promise.resolve({ problem: 'the partition has no other replica' }),
};
/** The origin is the snapshot after which a replica's log begins. All founding replicas of a group begin after the same empty state. */
const FIRST_ORIGIN: Origin = { generation: 0, index: FIRST_POSITION - 1, term: 1 };

/** Opens a partition; see {@link OpenPartitionOptions}. */
export async function openPartition(
  options: OpenPartitionOptions,
  openStore: OpenStore = openRocksStore,
  replicate: Replicate = (sound) => sound,
): Promise<OpenedPartition> {
  const { platform, directory, replica: group = ALONE } = options;
  const file = await RaftFile.open(platform.disk, directory, firstRecord(group, options));
  if (isProblem(file)) return file;
  const { origin } = file.record;
  const lost = lostRecordProblem(options, origin.generation);
  if (lost === undefined) removeOtherFolders(options, origin.generation);
  const data = lost ?? (await openLogAndState(options, origin, openStore));
  if (isProblem(data)) {
    file.close();
    return data;
  }
  const replica = new Replica(options, { group, file, data, engineConfig: engineConfigOf(options), openStore, replicate });
  await replica.start();
  return {
    partition: replica,
    replicaId: file.record.id,
    receive: (command) => replica.receive(command),
    repeatRequests: () => replica.repeatRequests(),
    receivePacket: (packet) => replica.receivePacket(packet),
    replicaEnded: (member) => replica.consensus.replicaEnded(member),
    snapshotPiece: (member, request) => replica.sender.piece(member, request),
    exportSource: replica.exportSource,
    committedLog: replica,
    retentions: replica.retentions,
    storedState: () => replica.storedState(),
    diskState: () => replica.diskState,
    leases: (gateway) => leasesOfGateway(replica.state, gateway),
    activationsAnswered: () => replica.dispatch.answered(),
    state: () => replica.state,
    whenLoaded: (read) => replica.pagedRows.whenLoaded(read),
    fleetReport: (details) => {
      const report = partitionReport(replica.state, engineConfigOf(options), platform.clock.nowMs(), details);
      return { ...report, behind: [...new Set([...report.behind, ...replica.laggingClusters()])] };
    },
    members: () => replica.consensus.members,
    others: () => replica.consensus.handOver.others,
    handOver: (to) => replica.handOver(to),
    changeMember: (change) => replica.changeConfiguration({ transition: 'auto', members: [change] }),
    writeIdentity: (identity) => replica.changeConfiguration({ transition: 'auto', members: [], identity }),
    lastLeader: () => replica.consensus.handOver.lastLeader,
    close: () => replica.close(),
  };
}

/** The Raft file of a new replica. One without `firstMembers` joins an existing group, and the leader must send it a snapshot. */
function firstRecord({ id, firstMembers }: ReplicaOptions, { identity, beginsAfter }: OpenPartitionOptions): RaftRecord {
  const first = beginsAfter && { generation: 0, index: beginsAfter.lastPosition, term: beginsAfter.lastTerm };
  const origin = firstMembers.length === 0 ? { generation: 0, index: 0, term: 0 } : (first ?? FIRST_ORIGIN);
  const voters = [...firstMembers].sort((left, right) => left - right);
  return {
    id,
    hardState: { term: origin === first ? first.term : 0, vote: 0, commit: 0, commitTerm: 0 },
    members: { index: origin.index, configuration: { ...EMPTY_CONFIGURATION, voters, ...(identity !== undefined && { identity }) } },
    origin,
  };
}
