/**
 * A broker's answers, for the partitions that it leads, to the gateways of its own cluster: it reports their state for the fleet, and
 * accepts or refuses the commands that another cluster has sent them.
 */

import { isLinked } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { Member } from '../../cluster/member.ts';
import type { LocalReplica } from '../../cluster/replicas/local-replicas.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Fleet, LinkAddress } from '../service/context/cluster-link.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import { decodeCommands } from './link-codec.ts';
import type { LeaderReport } from './member-cluster.ts';
import type { StartHold } from './start-hold.ts';

/** A partition takes no commands of other clusters while so many of its records are not processed. */
const UNPROCESSED_RECORDS_MAX = 100_000;
/** The load is the average over at least this time, in milliseconds. */
const LOAD_MS = 1_000;

type Hold = Pick<StartHold, 'isHolding' | 'lacksSubscriptions'>;

/** Registers the answers. `problems`: those that this broker has found as the leader of partition 1. */
export function answerAsLeader(
  { requests, replicas }: Member,
  clock: Clock,
  problems: () => LeaderReport['problems'],
  measure: () => LeaderReport['utilization'],
  ofBroker: () => Pick<LeaderReport, 'settings' | 'hasArchive'>,
  hold: Hold,
): void {
  const loads = new Map<number, { readonly atMs: number; readonly creates: number; readonly perSecond: number }>();
  const loadOf = (partitionId: number): number => {
    const [atMs, creates = 0, last] = [clock.monotonicMs(), replicas.metrics(partitionId)['creates'], loads.get(partitionId)];
    if (last !== undefined && atMs - last.atMs < LOAD_MS) return last.perSecond;
    const perSecond = last === undefined ? 0 : (1000 * Math.max(0, creates - last.creates)) / (atMs - last.atMs);
    loads.set(partitionId, { atMs, creates, perSecond });
    return perSecond;
  };
  requests.answer('fleetReports', async (_, details) => {
    const ids = [...replicas.byId.keys()];
    const reportOf = async (id: number) => await replicas.leading(id)?.whenLoaded?.(() => replicas.leading(id)?.fleetReport?.(details));
    const reports = await Promise.all(ids.map(reportOf));
    return ids.flatMap((partitionId, index) => {
      const [replica, report] = [replicas.leading(partitionId), reports[index]];
      if (replica === undefined || report === undefined) return [];
      const { term, inbox } = replica.partition.status();
      const found = partitionId === 1 ? problems() : [];
      const load = { backlog: inbox.commands, instancesPerSecond: loadOf(partitionId), utilization: measure() };
      return { ...report, ...load, partitionId, term, problems: found, ...ofBroker(), lacksSubscriptions: hold.lacksSubscriptions };
    });
  });
  requests.answer('linkCommands', async (_, { address, commands }) => {
    const refusal = receive(replicas.leading(address.partitionId), address, Buffer.from(commands, 'base64'), hold);
    return refusal === undefined ? {} : { refusal: { code: refusal.code, text: refusal.problem } };
  });
}

function receive(replica: LocalReplica | undefined, address: LinkAddress, bytes: Uint8Array, hold: Hold): Refusal | undefined {
  if (replica === undefined) return refuse(status.UNAVAILABLE, `partition ${address.partitionId} has another leader`);
  const { value, isRestored } = replica.state().fleet;
  const problem = isRestored ? 'the cluster was restored from a backup, and is not activated yet' : linkProblem(value, address);
  if (problem !== undefined) return refuse(status.FAILED_PRECONDITION, problem);
  const { lastPosition, processedPosition } = replica.partition.status();
  if (lastPosition - processedPosition > UNPROCESSED_RECORDS_MAX)
    return refuse(status.RESOURCE_EXHAUSTED, `partition ${address.partitionId} is far behind with its commands`);
  const commands = decodeCommands(bytes);
  if (isProblem(commands)) return commands;
  // While this cluster may lack subscriptions, it ignores offers (ASK) of messages, so their senders turn to another cluster.
  for (const command of commands)
    if (command.valueType !== 'FLEET_DELIVERY' || command.intent !== 'ASK' || !hold.isHolding(replica.state().fleet))
      replica.receive(command);
  return undefined;
}

function linkProblem(own: Fleet | undefined, { fleetId, fromIdentity, fromTimeline, toIdentity }: LinkAddress): string | undefined {
  if (own?.list.fleetId !== fleetId || own.identity !== toIdentity) return 'the address leads to another cluster than the list means';
  const linked = own.list.clusters.filter(isLinked);
  if (!linked.some(({ identity }) => identity === toIdentity)) return 'the cluster is lost, removed, or has not joined yet';
  const isKnown = linked.some(({ identity, timeline }) => identity === fromIdentity && timeline === fromTimeline);
  return isKnown ? undefined : 'the sender is lost, removed, restored from a backup, or has not joined yet';
}
