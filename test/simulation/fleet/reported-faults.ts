/** Faults that operators have met after a mistake or between healthy sites. The simulation must find each. */
import { instanceMoveCommands } from '../../../broker/src/core/engine/commands/instance-move.ts';
import { linkedClusterCommands } from '../../../broker/src/core/engine/commands/linked-cluster.ts';
import { rememberReleased, targetState } from '../../../broker/src/core/engine/fleet/move/released.ts';
import { FleetState } from '../../../broker/src/core/engine/state/fleet.ts';
import { Moves } from '../../../broker/src/core/engine/state/moves.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { OwnCluster } from '../../../broker/src/shell/gateway/link/own-cluster.ts';
import { SenderCheck } from '../../../broker/src/shell/gateway/link/sender-check.ts';
import { StartHold } from '../../../broker/src/shell/gateway/link/start-hold.ts';
import { LaggingPartitions } from '../../../broker/src/shell/partition/replica/leader/lagging-partitions.ts';
import { SubscriptionWait } from '../../../broker/src/shell/partition/replica/leader/subscription-wait.ts';
import type { PlantedMember } from '../planted-member.ts';
import { around } from './refuted-designs.ts';

/** An offer without an answer counts as taken. */
const dropOffers = around<'LINKED_CLUSTER', 'CONTINUE'>(linkedClusterCommands, 'CONTINUE', (p, command, sound) => {
  const isLeaving = p.state.linkedClusters.get(command.value.clusterId)?.phase === 'LEAVING';
  for (const [key, { state, value }] of isLeaving ? [...p.state.messageSubscriptions.table.entries()] : [])
    if (state === 'CORRELATING' && value.pairing > 0) p.emit('MESSAGE_SUBSCRIPTION', 'DELETED', key, value);
  return sound(p, command);
});

/** A release reopens the subscriptions as a refusal does, although the target may have taken them over. */
const releaseAsRefusal = around<'INSTANCE_MOVE', 'CONTINUE'>(instanceMoveCommands, 'CONTINUE', (p, command, sound) => {
  const row = p.state.moves.departures.get(command.key);
  if (row?.phase !== 'SEALED' || targetState(p, row.value) !== 'removed') return sound(p, command);
  rememberReleased(p, [String(row.value.moveKey)]);
  const reason = `cluster ${row.value.clusterId} was removed from the fleet`;
  return instanceMoveCommands.CONCLUDE(p, { ...command, value: { ...row.value, obstacle: 'NO_TARGET', reason } });
});

const { inspect } = OwnCluster.prototype;

const hideSettings: typeof inspect = async function (this: OwnCluster, details) {
  const seen = await inspect.call(this, details);
  return isProblem(seen) ? seen : { ...seen, settings: {} };
};

export const reportedFaults = {
  'clusters lost drops the messages of the outage': dropOffers,
  'a former home fires its timers at its start': [StartHold.prototype, 'isHolding', { value: () => false }],
  'a forced home begins its cycles again': [FleetState.prototype, 'schedule', { get: () => [] }],
  'the target of a released move returns with its copies': [Moves.prototype, 'verdicts', { value: () => [] }],
  'a released instance keeps the keys of its subscriptions': releaseAsRefusal,
  'a cluster with another time zone is added': [OwnCluster.prototype, 'inspect', { value: hideSettings }],
  'a message overtakes its subscription': [SubscriptionWait.prototype, 'processed', { value: () => [] }],
  'an answer leaves before the proxies know of a late link': [LaggingPartitions.prototype, 'isKnown', { value: () => true }],
  'a cluster believes the clone of another': [SenderCheck.prototype, 'refuse', { value: () => Promise.resolve(undefined) }],
} as const satisfies Readonly<Record<string, PlantedMember>>;
