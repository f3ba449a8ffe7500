/**
 * Chooses the cluster and partition to which a running instance moves, or says why there is none.
 *
 * An instance with a business id or a start lock has a routing key, and may go only to the cluster and partition that this key is hashed
 * to. A start lock keeps messages from starting a second instance of a process while one runs with the same correlation key.
 */
import { entryOf, ownersOf } from '../../../protocol/fleet-list.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import { hashOf, ownerOf } from '../../../protocol/routing-key-owner.ts';
import { scheduleRoutingKey } from '../../../protocol/values/schedule.ts';
import type { Processing } from '../../processing/processing.ts';
import { sharedList } from '../../routing/claims.ts';
import { clusterIdOf } from '../../routing/membership.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import type { Move } from '../../state/moves.ts';
import { type Obstacle, obstacle } from './obstacles.ts';

type Target = Pick<Move, 'clusterId' | 'partitionId'>;

/** A process instance, or a schedule that moves without one. */
type Root = Pick<
  ElementInstanceRow,
  'key' | 'bpmnProcessId' | 'tenantId' | 'correlationLock' | 'flowScopeKey' | 'parentProcessInstanceKey'
> & {
  readonly scheduleRoutingKey?: string;
};

export function rootOfMove({ state }: Processing, key: number): Root | undefined {
  const schedule = state.schedules.table.get(key)?.value;
  if (schedule === undefined) return state.elements.get(key);
  const { tenantId, scheduleId, settings } = schedule;
  const uncalled = { correlationLock: '', flowScopeKey: -1, parentProcessInstanceKey: -1 };
  return { key, bpmnProcessId: settings.processId, tenantId, ...uncalled, scheduleRoutingKey: scheduleRoutingKey(scheduleId) };
}

/** A routing key keeps out a second instance only on the partition where calls with that key arrive, so the instance must go there. */
export function chooseTarget(p: Processing, root: Root, asked: Target): Target | Obstacle {
  const ownId = clusterIdOf(p.config);
  const list = sharedList(p);
  const routingKey = root.correlationLock || root.scheduleRoutingKey || p.state.creations.get(root.key)?.value.businessId || '';
  const holds = (owner: string): Obstacle =>
    obstacle(
      'HOLDS_ID',
      `its ${root.correlationLock === '' ? 'business id' : 'start lock'} '${routingKey}' belongs to ${owner}, and it can run nowhere else until that is drained or removed`,
    );
  const others = (list === undefined ? [] : ownersOf(list)).filter((id) => id !== ownId && [-1, id].includes(asked.clusterId));
  let clusterId = asked.clusterId === ownId ? ownId : anyOf(others, `cluster ${root.key}`);
  if (clusterId === undefined) {
    const problem = asked.clusterId < 0 ? 'no other cluster is' : `cluster ${asked.clusterId} is not`;
    return obstacle('NO_TARGET', `${problem} an active Millrace cluster in a fleet with this one: see 'millrace clusters list'`);
  }
  // An instance whose key another cluster owns may not move within this one: partitions scan for such keys only once per change of the
  // owners, and again after a change of the number of partitions, so the target would miss it.
  const isRerouting = p.routing.previousCount !== p.routing.partitionCount;
  if (list !== undefined && routingKey !== '' && (clusterId !== ownId || (!isRerouting && ownerOf(list, routingKey) !== ownId))) {
    clusterId = ownerOf(list, routingKey);
    if (!others.includes(clusterId)) return holds(`cluster ${clusterId}`);
  }
  const isOwn = clusterId === ownId;
  const count = isOwn ? p.routing.partitionCount : (list && entryOf(list, clusterId)?.routedCount) || 1;
  const ids = Array.from({ length: count }, (_, index) => index + 1).filter(
    (id) => !(isOwn && id === p.config.partitionId) && [0, id].includes(asked.partitionId),
  );
  const partitionId = anyOf(ids, `${root.key} partition`);
  if (partitionId === undefined)
    return obstacle('NO_TARGET', `cluster ${clusterId} has the partitions 1 to ${count}: choose one on which the instance is not`);
  const ownerId = routingKey === '' ? partitionId : partitionOfMessage(routingKey, count);
  return ids.includes(ownerId) ? { clusterId, partitionId: ownerId } : holds(`partition ${ownerId}`);
}

/** Picks by hash, which spreads instances evenly and gives a dry run the same result as the move. The low bits of the hash are weak. */
function anyOf(ids: readonly number[], seed: string): number | undefined {
  return ids[(hashOf(seed) >>> 8) % ids.length];
}
