/** Gives a broker access to each cluster of its fleet: directly to its own, and through a gRPC channel to the others. */
import type { FleetEntry, FleetList } from '../../../core/protocol/fleet-list.ts';
import type { Platform } from '../../platform/platform.ts';
import type { OpenChannel } from '../fleet/channel.ts';
import type { LinkSenderId, MemberCluster } from '../service/context/cluster-link.ts';
import type { OwnCluster } from './own-cluster.ts';
import { RemoteCluster } from './remote-cluster.ts';

type Place = Pick<FleetEntry, 'id' | 'addresses'>;

/** It keeps one channel for each cluster id. */
export class Clusters {
  readonly own: OwnCluster;
  readonly #openChannel: OpenChannel;
  readonly #sender: () => LinkSenderId | undefined;
  readonly #platform: Pick<Platform, 'clock' | 'timers'>;
  readonly #remote = new Map<number, { readonly addresses: string; readonly cluster: RemoteCluster }>();
  #isClosed = false;

  constructor(
    own: OwnCluster,
    openChannel: OpenChannel,
    sender: () => LinkSenderId | undefined,
    platform: Pick<Platform, 'clock' | 'timers'>,
  ) {
    this.#platform = platform;
    this.#sender = sender;
    this.own = own;
    this.#openChannel = openChannel;
  }

  /** The own cluster needs neither an address nor credentials. */
  of(entry: Place): MemberCluster {
    return entry.id === this.own.id ? this.own : this.remote(entry);
  }

  remote({ id, addresses }: Place): RemoteCluster {
    const known = this.#remote.get(id);
    if (known?.addresses === addresses.join()) return known.cluster;
    known?.cluster.channel.close();
    const cluster = new RemoteCluster(id, this.#openChannel(addresses), this.#sender, this.#platform);
    if (this.#isClosed) cluster.channel.close();
    this.#remote.set(id, { addresses: addresses.join(), cluster });
    return cluster;
  }

  /** Calls `use` with a temporary connection to a cluster, which need not be in the list. */
  async visit<Result>({ id, addresses }: Place, use: (cluster: RemoteCluster) => Promise<Result>): Promise<Result> {
    const channel = this.#openChannel(addresses);
    try {
      return await use(new RemoteCluster(id, channel, this.#sender, this.#platform));
    } finally {
      channel.close();
    }
  }

  /** Closes the channels to clusters that have left the list. */
  keepOnly({ clusters }: Pick<FleetList, 'clusters'>): void {
    for (const [id, { cluster }] of this.#remote) {
      if (clusters.some((entry) => entry.id === id)) continue;
      cluster.channel.close();
      this.#remote.delete(id);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.keepOnly({ clusters: [] });
  }
}
