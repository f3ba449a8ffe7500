/** Compares the replicas of partitions. At equal positions they must have equal states. */
import { setTimeout as wait } from 'node:timers/promises';
import { type Client, type ClusterState, type Duration, MillraceError } from '@millrace/client';
import type { PlacedPartition } from '../shell/gateway/service/admin/replica-plan.ts';
import { withClient } from './with-client.ts';

/** Most polls until all replicas of a partition were seen at one position, and the time between them, in ms. */
const POLLS_MAX = 20;
const POLL_MS = 250;
/** Longest calculation of the hash of one state. It reads all rows. */
const HASH_DEADLINE: Duration = '5m';

/** A state of one replica. */
type StateHash = Pick<Awaited<ReturnType<Client['stateHash']>>, 'hash' | 'position'>;

/** What a comparison has found out about one partition. */
export interface ReplicaComparison {
  readonly partitionId: number;
  /** Where all were compared. Undefined if they were never seen at the same position. */
  readonly position: string | undefined;
  /** Brokers whose state differs from that of the majority. */
  readonly differing: readonly number[];
  /** If they were not compared: the brokers whose replica stayed at one position, behind another one. */
  readonly standing?: readonly number[];
  /** If they were not compared: a broker that has not sent its hash, for example because its replica was just removed. */
  readonly unanswered?: { readonly nodeId: number; readonly problem: string };
  /** Brokers that were left out, because their build is not the leader's. Builds may keep the same state in other forms. */
  readonly otherBuilds?: readonly number[];
}

/**
 * Compares the replicas of one partition. The leader must be first in `nodeIds`, because the first wins a tie between states. `ask` returns
 * the current hash and position of a broker's replica.
 */
export async function compareReplicas(
  { partitionId, nodeIds }: PlacedPartition,
  ask: (nodeId: number) => Promise<StateHash>,
  pause: (ms: number) => Promise<void>,
): Promise<ReplicaComparison> {
  // While commands arrive, replicas pass a position at different times, so the hashes of all polls are kept by position.
  const seen = new Map<string, Map<number, string>>();
  const positions = new Map(nodeIds.map((nodeId) => [nodeId, new Set<number>()]));
  for (let look = 0; look < POLLS_MAX; look++) {
    if (look > 0) await pause(POLL_MS);
    const states = await Promise.all(nodeIds.map(async (nodeId) => ({ nodeId, ...(await ask(nodeId).catch(problemOf)) })));
    for (const state of states) {
      if ('problem' in state) return { partitionId, position: undefined, differing: [], unanswered: state };
      const { nodeId, position: token, hash } = state;
      const position = token?.position ?? '0';
      positions.get(nodeId)?.add(Number(position));
      const hashes = seen.get(position) ?? new Map<number, string>();
      seen.set(position, hashes.set(nodeId, hash));
      if (hashes.size === nodeIds.length) return { partitionId, position, differing: differingIn(nodeIds, hashes) };
    }
  }
  const highest = Math.max(...[...positions.values()].flatMap((own) => [...own]));
  const standing = [...positions].flatMap(([nodeId, own]) => (own.size === 1 && !own.has(highest) ? nodeId : []));
  return { partitionId, position: undefined, differing: [], ...(standing.length > 0 && { standing }) };
}

/** A refused caller would be refused for every partition, so that ends the command. */
function problemOf(error: unknown): { readonly problem: string } {
  if (!MillraceError.is(error) || error.code === 'UNAUTHENTICATED' || error.code === 'PERMISSION_DENIED') throw error;
  return { problem: error.message };
}

function differingIn(nodeIds: readonly number[], hashes: ReadonlyMap<number, string>): readonly number[] {
  const countOf = (nodeId: number): number => nodeIds.filter((other) => hashes.get(other) === hashes.get(nodeId)).length;
  const [right] = nodeIds.toSorted((left, other) => countOf(other) - countOf(left));
  return nodeIds.filter((nodeId) => hashes.get(nodeId) !== hashes.get(right ?? -1));
}

/** Asks each broker for the state of its own replicas. Learners do not have all of it yet. */
export function compareCluster({ brokers, builds = [] }: ClusterState): Promise<readonly ReplicaComparison[]> {
  const replicas = brokers.flatMap(({ nodeId, alive, replicas: own }) =>
    own.flatMap(({ partitionId, role }) =>
      alive && (role === 'leader' || role === 'follower') ? [{ nodeId, partitionId, isLeader: role === 'leader' }] : [],
    ),
  );
  const partitionIds = [...new Set(replicas.map(({ partitionId }) => partitionId))].sort((left, right) => left - right);
  const buildOf = (nodeId: number | undefined): string | undefined => builds.find(({ member }) => member === String(nodeId))?.build;
  return Promise.all(
    partitionIds.map(async (partitionId) => {
      const own = replicas.filter((replica) => replica.partitionId === partitionId);
      const all = own.toSorted((left, right) => Number(right.isLeader) - Number(left.isLeader)).map(({ nodeId }) => nodeId);
      const nodeIds = all.filter((nodeId) => buildOf(nodeId) === buildOf(all[0]));
      const otherBuilds = all.filter((nodeId) => !nodeIds.includes(nodeId));
      const ask = (nodeId: number): ReturnType<Client['stateHash']> => {
        const address = brokers.find((broker) => broker.nodeId === nodeId)?.gatewayAddress;
        return withClient(address, (client) => client.stateHash({ partitionId }, { deadline: HASH_DEADLINE }));
      };
      const compared = await compareReplicas({ partitionId, nodeIds }, ask, wait);
      return otherBuilds.length === 0 ? compared : { ...compared, otherBuilds };
    }),
  );
}

/** Says what was found, and what to do. */
export function describeComparison({ partitionId, position, differing, standing, unanswered, otherBuilds }: ReplicaComparison): string {
  if (unanswered !== undefined)
    return `partition ${partitionId}: not compared, because broker ${unanswered.nodeId} has sent no hash (${unanswered.problem}). Try again when it is reachable, and no replica is being removed`;
  if (standing !== undefined)
    return `partition ${partitionId}: not compared, because the replica of broker ${standing.join(', ')} stands still behind the others. Look at its log; if it does not recover, give it a new copy: ${newCopies(partitionId, standing)}`;
  if (position === undefined)
    return `partition ${partitionId}: not compared, because the replicas were never at the same position. Try again when fewer commands arrive`;
  if (differing.length === 0 && otherBuilds !== undefined)
    return `partition ${partitionId}: the replicas with the leader's build are equal at position ${position}; broker ${otherBuilds.join(', ')} has another build and was not compared`;
  if (differing.length === 0) return `partition ${partitionId}: all replicas are equal at position ${position}`;
  return `partition ${partitionId}: the state of broker ${differing.join(', ')} differs at position ${position}. Give it a new copy: ${newCopies(partitionId, differing)}`;
}

function newCopies(partitionId: number, nodeIds: readonly number[]): string {
  return nodeIds
    .map((nodeId) => `millrace admin remove-replica ${partitionId} ${nodeId}, then add-replica ${partitionId} ${nodeId}`)
    .join('; ');
}
