/** The builds of the other members, from the handshakes (hellos) of their connections and from gossip. */
import type { BuildProperties } from '../../../core/membership/properties.ts';
import type { ConnectedPeers } from '../peers/connected-peers.ts';
import type { Topology } from '../view/topology.ts';
import type { MemberBuild } from './feature-level.ts';

export class MemberBuilds {
  readonly #peers: ConnectedPeers;
  readonly #topology: Topology;

  constructor(peers: ConnectedPeers, topology: Topology) {
    this.#peers = peers;
    this.#topology = topology;
  }

  /** The newest known build of a member. After a restart, its hello is there before its gossip. */
  of(member: string): BuildProperties | undefined {
    return this.#peers.helloOf(member)?.build ?? this.#topology.member(member)?.properties.build;
  }

  /** All other members that are alive or have replicas. */
  others(): readonly MemberBuild[] {
    return this.#topology.members().flatMap(({ id, status, properties }) => {
      const alive = (status === 'alive' || status === 'suspect') && !this.#peers.hasEnded(id);
      const build = this.of(id);
      if (id === this.#peers.id || build === undefined || (!alive && properties.partitions.length === 0)) return [];
      // The level comes from gossip, because the one in a hello is as old as the connection.
      return { ...build, level: properties.build?.level ?? 0, member: id, alive };
    });
  }
}
