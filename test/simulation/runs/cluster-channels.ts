/** Serves the public contract at the gateways of one simulated cluster, so that its clients are those of a fleet. */
import { addClientServices } from '../../../broker/src/shell/api/server/services.ts';
import type { Channel } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { createSimTimers } from '../../../broker/src/shell/platform/simulated/sim-timers.ts';
import { SimGrpc, SimServer } from '../fleet/sim-grpc.ts';
import { type Endpoint, Lines } from '../fleet/sim-lines.ts';
import { hostOf, type SimBrokers } from '../world/sim-brokers.ts';
import type { World } from '../world/world.ts';

const DELAY_MS = 0.5;

/** Returns a function that draws the channel to a member that takes calls, if there is one. */
export function clusterChannels(world: World<SimBrokers>): () => Channel | undefined {
  const { cluster } = world;
  const grpc = new SimGrpc(new Lines(cluster.scheduler, () => DELAY_MS));
  const client: Endpoint = { host: 'client', timers: createSimTimers(cluster.scheduler), state: 'running' };
  const channels = cluster.members.map((member) => grpc.channel(client, [hostOf(member)], true));
  return () => {
    const member = world.anyOf(cluster.ready) ?? 0;
    const [host, gateway, process] = [hostOf(member), cluster.gateway(member), cluster.process(member)];
    if (gateway === undefined || process === undefined) return undefined;
    if (grpc.servers.get(host)?.endpoint.state !== 'running') {
      const server = new SimServer({ host, timers: process.platform.timers, state: 'running' });
      addClientServices(server, gateway);
      grpc.servers.set(host, server);
      cluster.onDeath(member, () => grpc.kill(server.endpoint));
    }
    return channels[member];
  };
}
