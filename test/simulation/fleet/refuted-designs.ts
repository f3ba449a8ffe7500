/** Simpler designs for messages and ids that lose or double something. The simulation must find each. */
import { fleetCommands } from '../../../broker/src/core/engine/commands/fleet.ts';
import { fleetDeliveryCommands } from '../../../broker/src/core/engine/commands/linked-cluster.ts';
import { messageCommands } from '../../../broker/src/core/engine/commands/message.ts';
import { messageSubscriptionCommands } from '../../../broker/src/core/engine/commands/message-subscription.ts';
import { processInstanceCreationCommands } from '../../../broker/src/core/engine/commands/process-instance-creation.ts';
import { processMessageSubscriptionCommands } from '../../../broker/src/core/engine/commands/process-message-subscription.ts';
import { changeFleet } from '../../../broker/src/core/engine/fleet/change.ts';
import type { Processing, Processor } from '../../../broker/src/core/engine/processing/processing.ts';
import { clusterIdOf } from '../../../broker/src/core/engine/routing/membership.ts';
import { partitionIn } from '../../../broker/src/core/engine/routing/pairing.ts';
import { withPlaces } from '../../../broker/src/core/protocol/message-places.ts';
import { partitionOfMessage } from '../../../broker/src/core/protocol/partition-of-message.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { RecordOf, Rejection } from '../../../broker/src/core/protocol/record.ts';
import { claimedEra } from '../../../broker/src/core/protocol/routing-key-owner.ts';
import type { Value, ValueTypeName } from '../../../broker/src/core/protocol/value-types.ts';
import { FleetClusters } from '../../../broker/src/shell/gateway/proxy/fleet-clusters.ts';
import type { Refusal } from '../../../broker/src/shell/gateway/service/requests/refusal.ts';
import type { PlantedMember } from '../planted-member.ts';

/** Replaces a processor by one that may call the sound one. */
export function around<T extends ValueTypeName, I extends string>(
  processors: Readonly<Record<NoInfer<I>, Processor<T>>>,
  intent: I,
  planted: (p: Processing, command: RecordOf<T>, sound: Processor<T>) => Rejection | undefined,
): PlantedMember {
  const sound = processors[intent];
  const value: Processor<T> = (p, command) => planted(p, command, sound);
  return [processors, intent, { value, configurable: true, enumerable: true }];
}

/** Runs something while a method of an object is another one. */
export function withMethod<O extends object, K extends keyof O, R>(object: O, name: K, value: O[K], run: () => R): R {
  Object.defineProperty(object, name, { value, configurable: true });
  try {
    return run();
  } finally {
    Reflect.deleteProperty(object, name);
  }
}

/** One message reaches two instances of one process. */
const copyToEveryCluster = around<'MESSAGE', 'PUBLISH'>(messageCommands, 'PUBLISH', (p, command, sound) => {
  const { value } = command;
  const refused = sound(p, command);
  if (refused !== undefined || value.era === 0 || p.state.messageStarts.ofName(value.tenantId, value.name).length > 0) return refused;
  for (const { id, routedCount } of p.state.fleet.list?.clusters ?? []) {
    if (p.state.linkedClusters.get(id) === undefined) continue;
    const partitionId = partitionIn(id - clusterIdOf(p.config), partitionOfMessage(value.correlationKey, routedCount || 1));
    p.send(partitionId, 'MESSAGE', 'PUBLISH', -1, { ...value, era: 0, claim: 'NONE' });
  }
  return undefined;
});

const noMessage = (): undefined => undefined;

/** An instance of another cluster that begins to wait after the query never gets the message. */
const askEachThenKeep = around<'MESSAGE_SUBSCRIPTION', 'CREATE'>(messageSubscriptionCommands, 'CREATE', (p, command, sound) =>
  command.value.pairing === 0 ? sound(p, command) : withMethod(p.state.messages, 'oldestFor', noMessage, () => sound(p, command)),
);

/** The first offer ends the subscription in all clusters, so a second one finds no row and counts as taken. */
const oneRowForAll = around<'PROCESS_MESSAGE_SUBSCRIPTION', 'CORRELATE'>(
  processMessageSubscriptionCommands,
  'CORRELATE',
  (p, command, sound) => {
    const send = p.send.bind(p);
    const sendNoDelete: Processing['send'] = (to, valueType, intent, key, value) =>
      intent === 'DELETE' ? undefined : send(to, valueType, intent, key, value);
    const refused = withMethod(p, 'send', sendNoDelete, () => sound(p, command));
    for (const key of p.state.processMessageSubscriptions.ofElement(command.value.elementInstanceKey)) {
      const value = p.state.processMessageSubscriptions.get(key)?.value;
      if (value?.isConsumed === true) p.emit('PROCESS_MESSAGE_SUBSCRIPTION', 'DELETED', key, value);
    }
    return refused;
  },
);

/** A proxy with an old list creates at a former owner, which a proxy with the new list has asked before. */
const noEraInTheLog = around<'PROCESS_INSTANCE_CREATION', 'CREATE'>(processInstanceCreationCommands, 'CREATE', (p, command, sound) =>
  sound(p, { ...command, value: { ...command.value, era: p.state.fleet.list === undefined ? 0 : claimedEra(p.state.fleet.list) } }),
);

/** A message stays in a cluster in which no element subscribes any more. */
const unlistedStrays = around<'FLEET', 'PLACE'>(fleetCommands, 'PLACE', (p, command, sound) => {
  const { list } = command.value;
  const clusters = list.clusters.map((entry) => ({ ...entry, strayHashes: [] }));
  return sound(p, { ...command, value: { ...command.value, list: { ...list, clusters } } });
});

/** The new owner of an id does not ask the cluster that holds it. */
const noFormerOwners = around<'FLEET', 'PLACE'>(fleetCommands, 'PLACE', (p, command, sound) => {
  const { list } = p.state.fleet;
  const { ownerWeights } = command.value.list;
  if (list === undefined || `${ownerWeights}` === `${list.ownerWeights}`) return sound(p, command);
  p.answer(changeFleet(p, { list: withPlaces(list, { ...list, ownerWeights, era: list.era + 1, version: list.version + 1 }) }));
  return undefined;
});

/** The silent receiver may have the delivery already. */
const turnAfterSending = (isMeant: (delivery: Value<'FLEET_DELIVERY'>) => boolean): PlantedMember =>
  around<'FLEET_DELIVERY', 'RETRY'>(fleetDeliveryCommands, 'RETRY', (p, command, sound) => {
    const { table } = p.state.fleetDeliveries;
    const row = table.get(command.key);
    const seen = row !== undefined && isMeant(row.value) ? { ...row, value: { ...row.value, isAsking: true } } : row;
    const get = table.get.bind(table);
    return withMethod(
      table,
      'get',
      (key) => (key === command.key && p.records.length === 0 ? seen : get(key)),
      () => sound(p, command),
    );
  });

const { ofId } = FleetClusters.prototype;

/** A call whose owner is silent goes to another cluster. */
function stepAside(this: FleetClusters, id: number): ReturnType<typeof ofId> {
  const cluster = ofId.call(this, id);
  return isProblem<Refusal>(cluster) || cluster.health === 'up' ? cluster : (this.pick() ?? cluster);
}

export const refutedDesigns = {
  'a message is copied to every cluster': copyToEveryCluster,
  'each cluster is asked, and one keeps the message': askEachThenKeep,
  'a subscription has one row for all clusters': oneRowForAll,
  'the log has no era': noEraInTheLog,
  'a former place keeps its messages to itself': unlistedStrays,
  'a thrown message goes to the deputy after it was sent to the owner': turnAfterSending(({ isFree }) => isFree),
  'a start goes elsewhere after it was sent': turnAfterSending(({ kind }) => kind === 'START'),
  'new weights leave no former owners': noFormerOwners,
  'a call steps aside to another cluster': [FleetClusters.prototype, 'ofId', { value: stepAside, configurable: true }],
} as const satisfies Readonly<Record<string, PlantedMember>>;
