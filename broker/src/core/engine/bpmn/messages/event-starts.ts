/**
 * Spreads the instances that timer and signal start events begin over partitions and clusters. Those events fire on partition 1. In a fleet
 * (several clusters with the same deployments), that partition picks a cluster at random by weight, and partition 1 of that cluster picks a
 * partition.
 *
 * Each hop is a FLEET_DELIVERY that first asks whether the receiver takes the start. So a start is redirected only while its receiver
 * certainly does not have it, and no instance starts twice.
 */
import { clustersAway } from '../../../protocol/key.ts';
import { isOwnerOfRoutingKeys } from '../../../protocol/routing-key-owner.ts';
import type { Value } from '../../../protocol/value-types.ts';
import type { Processing } from '../../processing/processing.ts';
import { queueDelivery, signalPartitionOf } from '../../routing/fleet-deliveries.ts';
import { clusterIdOf, refuseCreate } from '../../routing/membership.ts';
import { pairingWith } from '../../routing/pairing.ts';
import { hasPlaces } from '../../routing/places.ts';
import type { ProcessRow } from '../../state/definitions.ts';
import { startByEvent } from '../lifecycle/new-instance.ts';

type Delivery = Value<'FLEET_DELIVERY'>;
/** `name`: the id of the start event. */
type Start = Pick<Delivery, 'processDefinitionKey' | 'tenantId' | 'onlyProcessId' | 'name' | 'variables' | 'asked'>;

/** After so many clusters have declined a start or were silent, it stays in the own one. */
const ASKED_CLUSTERS_MAX = 3;

/** On partition 1: begins one instance somewhere in the fleet. `variables`: a JSON object. */
export function spreadStart(p: Processing, { value }: ProcessRow, startEventId: string, variables: string): void {
  const { processDefinitionKey, tenantId, bpmnProcessId: onlyProcessId } = value;
  startInFleet(p, { processDefinitionKey, tenantId, onlyProcessId, name: startEventId, variables, asked: [] });
}

/** Redirects a start whose receiver has declined it or has not answered. */
export function startElsewhere(p: Processing, delivery: Delivery): void {
  if (clustersAway(delivery.partitionId) === 0) startHere(p, delivery);
  else startInFleet(p, delivery);
}

/** Leaves out the clusters that were `asked`. */
function startInFleet(p: Processing, start: Start): void {
  const clusterId = hasPlaces(p) && start.asked.length < ASKED_CLUSTERS_MAX ? drawCluster(p, start.asked) : undefined;
  if (clusterId === undefined || clusterId === clusterIdOf(p.config)) startInCluster(p, start);
  else ask(p, signalPartitionOf(p, clusterId), start);
}

function drawCluster(p: Processing, asked: readonly number[]): number | undefined {
  const isUsable = (id: number): boolean => (id === clusterIdOf(p.config) ? refuseCreate(p) === undefined : pairingWith(p, id) > 0);
  const usable = p.state.fleet.list?.clusters.filter(
    (entry) => isOwnerOfRoutingKeys(entry) && !asked.includes(entry.id) && isUsable(entry.id),
  );
  const total = usable?.reduce((sum, { weight }) => sum + weight, 0) ?? 0;
  if (usable === undefined || total === 0) return usable?.[Math.floor(p.random() * usable.length)]?.id;
  let left = Math.floor(p.random() * total);
  return usable.find(({ weight }) => (left -= weight) < 0)?.id;
}

/**
 * Picks a partition. One with unacknowledged commands from partition 1 is avoided: it may lack a deployment or a suspension, or a leader.
 */
export function startInCluster(p: Processing, start: Start): void {
  const count = Math.min(p.routing.partitionCount, p.state.removal.open?.partitionCount ?? Number.POSITIVE_INFINITY);
  const maySpread = count > 1 && p.state.ownsDefinitions;
  const partitionId = maySpread ? 1 + Math.floor(p.random() * count) : p.config.partitionId;
  if (partitionId === p.config.partitionId || p.state.distributions.oldestFor(partitionId) !== undefined) startHere(p, start);
  else ask(p, partitionId, start);
}

function ask(p: Processing, partitionId: number, { processDefinitionKey, tenantId, onlyProcessId, name, variables, asked }: Start): void {
  queueDelivery(p, partitionId, { kind: 'START', isAsking: true, processDefinitionKey, tenantId, onlyProcessId, name, variables, asked });
}

/** Whether this partition accepts a start that it is asked about. */
export function takesStart(p: Processing, { processDefinitionKey, revision }: Delivery): boolean {
  const isCurrent = p.state.definitions.get(processDefinitionKey)?.state === 'ACTIVE' && revision <= (p.state.fleet.value?.revision ?? 0);
  return isCurrent && !p.state.timeline.isPaused && refuseCreate(p) === undefined;
}

/** If the version was deleted while the start was under way, the latest one takes its place, provided that it has the event. */
function startHere(p: Processing, { processDefinitionKey, tenantId, onlyProcessId, name, variables }: Start): void {
  const named = p.state.definitions.get(processDefinitionKey);
  const definition = named?.state === 'ACTIVE' ? named : p.state.definitions.latest(tenantId, onlyProcessId);
  const events = definition && p.models.process(definition.value.processDefinitionKey).root.startEvents;
  const kind = events?.find(({ id }) => id === name)?.trigger?.kind;
  if (definition !== undefined && (kind === 'timer' || kind === 'signal')) startByEvent(p, definition, name, variables);
}
