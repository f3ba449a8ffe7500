/** Members find each other through one contact point and agree on the leaders of partitions. */

import { describe, expect, it } from 'vitest';
import { encodePacket } from '../../../core/membership/packet-codec.ts';
import {
  encodeProperties,
  type MemberProperties,
  NO_LOCATION,
  type PartitionHealth,
  type PartitionRole,
} from '../../../core/membership/properties.ts';
import type { Logger } from '../../platform/logger.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimNetwork, type SimNetwork } from '../../platform/simulated/sim-network.ts';
import { createSimPlatform, type SimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler, type SimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { type ConnectedPeers, openPeers } from '../peers/connected-peers.ts';
import { Topology } from './topology.ts';

const errors: string[] = [];
const log: Logger = { info: () => undefined, warn: () => undefined, error: (_facts, message) => errors.push(message) };

class TestMember {
  readonly platform: SimPlatform;
  readonly peers: ConnectedPeers;
  readonly topology: Topology;
  role: PartitionRole = 'follower';
  health: PartitionHealth = 'healthy';
  term = 1;
  lagRecords = 0;
  partitionCount = 1;
  routedCount = 1;
  /** What another member answers when this one asks whether it leads. */
  isLeadConfirmed = true;

  constructor(platform: SimPlatform, peers: ConnectedPeers) {
    this.platform = platform;
    this.peers = peers;
    this.topology = new Topology({
      platform,
      peers,
      contactPoints: ['m0:1', 'm9:1'],
      describe: () => this.#describe(),
      confirmsLead: async () => this.isLeadConfirmed,
      partitionCountsReceived: ({ partitionCount, routedCount }) => {
        this.partitionCount = Math.max(this.partitionCount, partitionCount);
        this.routedCount = Math.max(this.routedCount, routedCount);
      },
      log,
    });
  }

  /** Returns the members as `id status`, in order. */
  view(): string {
    const all = this.topology.members().map(({ id, status }) => `${id} ${status}`);
    return all.sort().join(', ');
  }

  #describe(): MemberProperties {
    const partitions = [{ partition: 1, role: this.role, term: this.term, health: this.health, lagRecords: this.lagRecords } as const];
    const { partitionCount, routedCount } = this;
    const software = { kind: 'broker', version: '1.0.0', gatewayAddress: '', protocolMin: 1, protocolMax: 1, disk: 'ok' } as const;
    return { ...software, partitions, partitionCount, routedCount, location: NO_LOCATION };
  }
}

interface World {
  readonly scheduler: SimScheduler;
  readonly network: SimNetwork;
  readonly members: readonly TestMember[];
  /** Returns the member of a broker. */
  member(node: number): TestMember;
}

async function createWorld(size: number, seed = 1): Promise<World> {
  const random = createSeededRandom(seed);
  const scheduler = createSimScheduler(random);
  const network = createSimNetwork(scheduler, random);
  const members: TestMember[] = [];
  for (let node = 0; node < size; node++) {
    const host = `m${node}`;
    const platform = createSimPlatform(scheduler, createSeededRandom(seed * 100 + node), { network: network.machine(host) });
    const listen = { host, port: 1 };
    members.push(
      new TestMember(platform, await openPeers({ platform, id: String(node), listen, advertiseHost: host, mustMatch: {}, log })),
    );
  }
  const member = (node: number): TestMember => {
    const found = members[node];
    if (found === undefined) throw new Error(`there is no member ${node}`);
    return found;
  };
  return { scheduler, network, members, member };
}

describe('the topology', () => {
  it('is known to all members within seconds, through one contact point', async () => {
    const { scheduler, members } = await createWorld(5);
    await scheduler.runFor(3000);
    const all = '0 alive, 1 alive, 2 alive, 3 alive, 4 alive';
    expect(members.map((each) => each.view())).toEqual(members.map(() => all));
  });

  it('names a new leader at once when it says so, and the newest of two', async () => {
    const { scheduler, members, member } = await createWorld(5);
    await scheduler.runFor(3000);
    const leaders = (): readonly unknown[] => members.map(({ topology }) => topology.leaderOf(1));
    expect(leaders()).toEqual(members.map(() => undefined));
    Object.assign(member(3), { role: 'leader', term: 7 });
    member(3).topology.update();
    await scheduler.runFor(5);
    expect(leaders()).toEqual(members.map(() => '3'));
    Object.assign(member(1), { role: 'leader', term: 8 });
    await scheduler.runFor(1500);
    expect(leaders()).toEqual(members.map(() => '1'));
  });

  it('loses a member that dies, and one that leaves, and gets it back', async () => {
    const { scheduler, network, members, member } = await createWorld(4);
    await scheduler.runFor(3000);
    network.kill('m3');
    member(3).platform.timers.kill();
    const left = member(2)
      .topology.leave()
      .then(() => {
        member(2).topology.close();
        return member(2).peers.close();
      });
    await scheduler.runFor(1500);
    await left;
    expect(member(0).view()).toContain('2 left');
    await scheduler.runFor(40_000);
    expect(members.slice(0, 2).map((each) => each.view())).toEqual(Array(2).fill('0 alive, 1 alive, 2 left, 3 dead'));
    const platform = createSimPlatform(scheduler, createSeededRandom(77), { network: network.machine('m3') });
    const peers = await openPeers({ platform, id: '3', listen: { host: 'm3', port: 1 }, advertiseHost: 'm3', mustMatch: {}, log });
    const again = new TestMember(platform, peers);
    await scheduler.runFor(15_000);
    expect([member(1), again].map((each) => each.view())).toEqual(Array(2).fill(expect.stringContaining('3 alive')));
  });

  it('says how long a partition has no leader, also if it never had one', async () => {
    const { scheduler, member } = await createWorld(2);
    const leaderlessMs = (): readonly number[] => [1, 2].map((id) => Math.round(member(0).topology.leaderlessMs(id) / 1000));
    await scheduler.runFor(5000);
    expect(leaderlessMs()).toEqual([5, 5]);
    member(1).role = 'leader';
    await scheduler.runFor(5000);
    expect(leaderlessMs()).toEqual([0, 10]);
    member(1).role = 'follower';
    await scheduler.runFor(5000);
    expect(leaderlessMs()).toEqual([5, 15]);
  });

  it('forgets gateways that come and go', async () => {
    const { scheduler, member } = await createWorld(2);
    await scheduler.runFor(3000);
    const software = { kind: 'gateway', version: '1.0.0', gatewayAddress: '', protocolMin: 1, protocolMax: 1, disk: 'ok' } as const;
    const properties = encodeProperties({ ...software, partitions: [], partitionCount: 1, routedCount: 1, location: NO_LOCATION });
    const empty = { kind: 'gossip', from: '1', address: 'm1:1', target: '0', sequence: 0, origin: '', subject: '' } as const;
    for (let gateway = 0; gateway < 400; gateway++) {
      for (const status of ['alive', 'left'] as const) {
        const gone = { id: `gateway-${gateway}`, address: `g${gateway}:1`, incarnation: 1, status, accuser: '', properties };
        member(1).peers.send('0', 'membership', encodePacket({ ...empty, updates: [gone] }));
        await scheduler.runFor(10);
      }
    }
    const known = member(0).topology.members();
    expect(known.some(({ id }) => id === 'gateway-399')).toBe(true);
    expect(known.length).toBeLessThanOrEqual(256);
  });

  it('reports each leader once, and again in a new term', async () => {
    const { scheduler, member } = await createWorld(3);
    await scheduler.runFor(3000);
    const changes: string[] = [];
    member(0).topology.onChange((partition) => changes.push(`${partition} by ${member(0).topology.leaderOf(partition)}`));
    for (const term of [2, 3]) {
      Object.assign(member(1), { role: 'leader', term });
      await scheduler.runFor(5000);
    }
    member(1).role = 'follower';
    await scheduler.runFor(5000);
    expect(changes).toEqual(['1 by 1', '1 by 1', '1 by undefined']);
  });

  it('reports a second leader once it stays, on both that lead, and takes it back', async () => {
    const { scheduler, members, member } = await createWorld(3);
    const problems = (): readonly unknown[] => members.map(({ topology }) => topology.rivalProblem(1)?.slice(0, 'broker 0 leads'.length));
    Object.assign(member(0), { role: 'leader', term: 3 });
    Object.assign(member(1), { role: 'leader', term: 4 });
    await scheduler.runFor(4500);
    expect(problems()).toEqual([undefined, undefined, undefined]);
    await scheduler.runFor(15_000);
    expect(problems()).toEqual(['broker 1 leads', 'broker 0 leads', undefined]);
    expect([...errors].sort()).toEqual([0, 1].map((node) => expect.stringContaining(`broker ${node} leads this partition, too`)));
    member(1).role = 'follower';
    await scheduler.runFor(3000);
    expect(problems()).toEqual([undefined, undefined, undefined]);
  });

  it('reports no second leader that only gossip names, or that confirms it only for a moment', async () => {
    const { scheduler, member } = await createWorld(3);
    Object.assign(member(0), { role: 'leader', term: 4 });
    Object.assign(member(1), { role: 'leader', term: 3, isLeadConfirmed: false });
    for (let round = 0; round < 10; round++) {
      member(0).isLeadConfirmed = round % 2 === 1;
      await scheduler.runFor(3000);
      expect([0, 1].map((node) => member(node).topology.rivalProblem(1))).toEqual([undefined, undefined]);
    }
  });

  it('tells all members how many partitions there are, also one that does not know the new ones', async () => {
    const { scheduler, members, member } = await createWorld(4);
    await scheduler.runFor(3000);
    member(2).partitionCount = 5;
    member(2).topology.update();
    await scheduler.runFor(1500);
    expect(members.map(({ partitionCount }) => partitionCount)).toEqual([5, 5, 5, 5]);
    member(0).routedCount = 5;
    member(0).topology.update();
    await scheduler.runFor(1500);
    expect(members.map(({ routedCount }) => routedCount)).toEqual([5, 5, 5, 5]);
  });

  it('tells lags every ten seconds, and not each time that they change', async () => {
    const { scheduler, member } = await createWorld(3);
    await scheduler.runFor(3000);
    const seen = new Set<number | undefined>();
    for (let tick = 0; tick < 300; tick++) {
      member(1).lagRecords = tick;
      await scheduler.runFor(100);
      const known = member(0)
        .topology.members()
        .find(({ id }) => id === '1');
      seen.add(known?.properties.partitions[0]?.lagRecords);
    }
    expect(seen.size).toBeGreaterThanOrEqual(3);
    expect(seen.size).toBeLessThanOrEqual(4);
  });
});

it('members learn which replica has failed', async () => {
  const { scheduler, member } = await createWorld(3);
  member(1).health = 'dead';
  member(2).health = 'unhealthy';
  await scheduler.runFor(5_000);
  const { topology } = member(0);
  expect([topology.hasFailed('1', 1), topology.hasFailed('1', 2), topology.hasFailed('2', 1)]).toEqual([true, false, false]);
});
