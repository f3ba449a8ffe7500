/**
 * Wires up all that a broker or gateway does for its fleet: keeping the list of clusters, carrying commands to other clusters, and the
 * service Fleet. While its cluster is in no fleet, nothing runs.
 *
 * Each restore or promotion of a standby begins a new *timeline* of a cluster. The list names the timeline that counts, and brokers of any
 * other one must not speak for the cluster.
 */

import type { FleetList } from '../../../core/protocol/fleet-list.ts';
import type { Problem } from '../../../core/protocol/problem.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Member } from '../../cluster/member.ts';
import type { HealthComponent } from '../../platform/health-component.ts';
import type { Logger } from '../../platform/logger.ts';
import { addressText } from '../../platform/network.ts';
import type { Platform } from '../../platform/platform.ts';
import type { OpenChannel } from '../fleet/channel.ts';
import type { Fleet, LinkSenderId, LinkStatus, Settings } from '../service/context/cluster-link.ts';
import type { FleetService } from '../service/context/fleet-service.ts';
import { BrokerFleet } from './broker-fleet.ts';
import { Clusters } from './clusters.ts';
import { FleetKeeper } from './fleet-keeper.ts';
import { answerAsLeader } from './leader-answers.ts';
import { LinkSender } from './link-sender.ts';
import { adoptCommand, newestOf } from './member-cluster.ts';
import { MovedCommands } from './moved-commands.ts';
import { OutputCommit } from './output-commit.ts';
import { OwnCluster } from './own-cluster.ts';
import { SenderCheck } from './sender-check.ts';
import { type SharedOptions, settingsOf } from './shared-settings.ts';
import { StartHold } from './start-hold.ts';
import { Survey } from './survey.ts';
import { utilizationMeter } from './utilization.ts';

export interface FleetLinkParts {
  readonly clusterId: number;
  /** Its replicas must not be open yet. */
  readonly member: Member;
  readonly platform: Pick<Platform, 'clock' | 'timers' | 'random' | 'disk' | 'usage'>;
  readonly dataDir: string;
  readonly log: Logger;
  readonly openChannel: OpenChannel;
  /** The name under which others reach this member. */
  readonly advertiseHost: string;
  readonly options: SharedOptions;
  /** Resolves when the archive (the continuous backup) has all that the partitions have processed so far. Undefined without an archive. */
  readonly barrier: (() => Promise<Problem | undefined>) | undefined;
}

export class FleetLink {
  readonly own: OwnCluster;
  readonly service: FleetService;
  readonly moved: MovedCommands;
  readonly senders: SenderCheck;
  /** Is called when the list names a later timeline of this cluster. */
  onSuperseded: () => void = () => undefined;
  readonly #output: OutputCommit | undefined;
  readonly #member: Member;
  readonly #clusters: Clusters;
  readonly #sender: LinkSender;
  readonly #keeper: FleetKeeper;
  readonly #hold: StartHold;
  /** The clusters and their timelines at the last change, as a string. When it changes, the partitions resend their commands. */
  #links = '';
  #processId: string | undefined;

  constructor({ clusterId, member, platform, dataDir, log, openChannel, advertiseHost, options, barrier }: FleetLinkParts) {
    const { replicas, requests } = member;
    this.#member = member;
    this.#output = barrier && new OutputCommit(barrier, platform, log);
    this.own = new OwnCluster(clusterId, member, platform.timers, this.#output);
    const clusters = new Clusters(this.own, openChannel, () => this.#asSender(platform.random), platform);
    this.#clusters = clusters;
    this.senders = new SenderCheck(clusters, platform.clock, () => this.list());
    requests.answer('linkProcess', async () => ({ processId: this.#processId ?? '' }));
    this.moved = new MovedCommands(clusters, () => this.list());
    this.service = new BrokerFleet(clusters, platform);
    this.#keeper = new FleetKeeper({
      clusters,
      platform,
      log,
      addresses: () => gatewaysOf(member, advertiseHost),
      state: () => replicas.leading(1)?.state(),
    });
    this.#sender = new LinkSender({
      platform,
      log,
      fleet: () => this.#newest(),
      carry: (entry, address, commands, mayLast) => clusters.remote(entry).carry(address, commands, mayLast),
      returned: () => replicas.repeatRequests(),
    });
    const settings = (): Settings => settingsOf({ ...options, timeZone: member.clocks?.timeZone ?? options.timeZone });
    this.#hold = new StartHold({
      clusters,
      timers: platform.timers,
      log,
      fleet: () => this.#newest(),
      ended: () => replicas.repeatRequests(),
    });
    const ofBroker = () => ({ settings: settings(), hasArchive: barrier !== undefined });
    answerAsLeader(member, platform.clock, () => this.#keeper.problems(), utilizationMeter(platform, dataDir), ofBroker, this.#hold);
    requests.answer('linkReturned', async () => {
      replicas.repeatRequests();
      return {};
    });
    replicas.fleetLink = {
      send: (from, to, command) => this.#send(from, to, command),
      changed: (isAwaited) => this.#changed(isAwaited),
      holdsDueWork: (known) => this.#hold.isHolding(known),
    };
    replicas.observe({ roleChanged: () => this.#changed(false) });
  }

  async list(): Promise<FleetList | undefined> {
    return (await this.#known())?.list;
  }

  /** Asks all clusters once whether their list names a later timeline of this one. One that was just restored or promoted does not ask. */
  async isReplaced(): Promise<boolean> {
    const known = this.#newest();
    if (known !== undefined && ![...this.#member.replicas.byId.values()].some((replica) => replica.state().fleet.isRestored)) {
      const { fleet } = await Survey.of(this.#clusters, known);
      // The log decides, because a replica that is behind may not know its own timeline yet.
      if (fleet.list.clusters.some(({ identity, timeline }) => identity === known.identity && timeline > known.timeline))
        await this.own.submit(adoptCommand(fleet));
    }
    return this.#isSuperseded;
  }

  status(): readonly LinkStatus[] {
    return [...this.#sender.status(), ...this.#keeper.status()];
  }

  /** The broker stays ready, because the command that corrects an address must reach it. */
  health(): readonly HealthComponent[] {
    const reason = this.#keeper.refusal();
    return reason === undefined ? [] : [{ name: 'fleet', healthy: false, isOptional: true, reason }];
  }

  close(): void {
    this.#hold.close();
    this.#output?.close();
    this.#keeper.close();
    this.#sender.close();
    this.#clusters.close();
  }

  /** How this process identifies itself to other clusters. Undefined for a member without replicas, which sends no partition's commands. */
  #asSender(random: Platform['random']): LinkSenderId | undefined {
    const { nodeId, replicas } = this.#member;
    if (nodeId === undefined || replicas.byId.size === 0) return undefined;
    this.#processId ??= `${random.uint32()}-${random.uint32()}`;
    return { clusterId: this.own.id, nodeId, processId: this.#processId };
  }

  /** A restored partition sends nothing until the list names its new timeline. */
  #send(fromId: number, toNumber: number, command: AnyCommand): void {
    if (this.#member.replicas.byId.get(fromId)?.state().fleet.isRestored !== false) return;
    if (this.#output === undefined) this.#sender.send(toNumber, command);
    else this.#output.release(command, () => this.#sender.send(toNumber, command));
  }

  #changed(isAwaited: boolean): void {
    if (this.#isSuperseded) this.onSuperseded();
    this.#keeper.wake(isAwaited);
    // Starts the wait for the other clusters in a follower, too, so that it is over by the time that the follower leads.
    for (const replica of this.#member.replicas.byId.values())
      if (replica.state().fleet.list !== undefined && !replica.state().timeline.isPaused) this.#hold.isHolding(replica.state().fleet);
    const list = this.#newest()?.list;
    const links = list?.clusters.map(({ id, identity, joinedAt, timeline }) => `${id} ${identity} ${joinedAt} ${timeline}`).join() ?? '';
    // A restored partition sends nothing until it has the list with its timeline, and each gets that at its own time.
    const silent = [...this.#member.replicas.byId.values()].filter((replica) => replica.state().fleet.isRestored).length;
    if (list === undefined || `${links} ${silent}` === this.#links) return;
    this.#links = `${links} ${silent}`;
    this.#clusters.keepOnly(list);
    this.#member.replicas.repeatRequests();
  }

  /** A gateway has no replica, and asks the leaders. */
  async #known(): Promise<Fleet | undefined> {
    if (this.#member.replicas.byId.size > 0) return this.#newest();
    const inspection = await this.own.inspect();
    return isProblem(inspection) ? undefined : inspection.fleet;
  }

  get #isSuperseded(): boolean {
    return [...this.#member.replicas.byId.values()].some((replica) => replica.state().fleet.isSuperseded);
  }

  #newest(): Fleet | undefined {
    return newestOf([...this.#member.replicas.byId.values()].map((replica) => replica.state().fleet.value));
  }
}

/** The addresses of the cluster's gateways. A gateway may listen on all interfaces, so its port is combined with the advertised host. */
function gatewaysOf(member: Member, advertiseHost: string): readonly string[] {
  if (member.addresses.gateway === '') return [];
  const brokers = [{ host: advertiseHost, gatewayAddress: member.addresses.gateway }, ...member.otherBrokers()];
  return brokers.flatMap(({ host, gatewayAddress }) =>
    gatewayAddress === '' ? [] : addressText({ host, port: Number(gatewayAddress.split(':').at(-1)) }),
  );
}
