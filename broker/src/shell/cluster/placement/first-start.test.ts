/** A broker without data votes only in a new group. */

import { describe, expect, it } from 'vitest';
import { NO_LOCATION } from '../../../core/membership/properties.ts';
import type { Logger } from '../../platform/logger.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimNetwork } from '../../platform/simulated/sim-network.ts';
import { createSimPlatform, type SimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { openPeers } from '../peers/connected-peers.ts';
import { FIRST_PARTITIONS } from '../peers/hello.ts';
import { PeerRequests } from '../peers/peer-requests.ts';
import { FirstStart } from './first-start.ts';

const random = createSeededRandom(1);

interface TestBroker {
  readonly platform: SimPlatform;
  readonly requests: PeerRequests;
  /** What it has logged. */
  readonly lines: readonly string[];
  /** Resolves with whether it opens the replica at its start; undefined while it waits. */
  isFirst: boolean | undefined;
  nodeIds?: readonly number[] | undefined;
}

class TestCluster {
  readonly scheduler = createSimScheduler(random);
  readonly #network = createSimNetwork(this.scheduler, random);

  /** Starts the process of a broker that wants to open its replica of partition 1. */
  async start(node: number, hasReplica: boolean, replicationFactor = 3, partitions = '3', zone = ''): Promise<TestBroker> {
    const lines: string[] = [];
    const write = (_facts: object, line: string): void => void lines.push(line);
    const log: Logger = { info: write, warn: write, error: write };
    const mustMatch = { [FIRST_PARTITIONS]: partitions };
    const host = `m${node}`;
    const platform = createSimPlatform(this.scheduler, createSeededRandom(random.uint32()), { network: this.#network.machine(host) });
    const peers = await openPeers({ platform, id: String(node), listen: { host, port: 1 }, advertiseHost: host, mustMatch, log });
    const others = [0, 1, 2].filter((other) => other !== node).map(String);
    for (const other of others) peers.setAddress(other, `m${other}:1`);
    const requests = new PeerRequests(peers);
    const { timers } = platform;
    const broker: TestBroker = { platform, requests, lines, isFirst: undefined };
    const firstStart = new FirstStart({
      requests,
      // Each start has a new disk.
      folderId: String(random.uint32()),
      timers,
      log,
      nodeId: node,
      shape: { brokers: 3, partitions: 3, replicationFactor },
      location: { ...NO_LOCATION, zone },
      others: () => others,
      isRefused: () => peers.refusal !== undefined,
      storedNodes: () => (hasReplica ? [0, 1, 2] : undefined),
      exists: () => hasReplica,
      identity: () => undefined,
      proposal: node === 0 ? 'of broker 0' : undefined,
      found: async (identity) => void lines.push(`founded: ${identity}`),
    });
    void firstStart.firstNodes(1).then((nodeIds) => {
      broker.isFirst = nodeIds !== undefined;
      broker.nodeIds = nodeIds;
    });
    return broker;
  }

  kill(node: number, { platform }: TestBroker): void {
    this.#network.kill(`m${node}`);
    platform.timers.kill();
  }
}

describe('a broker without data', () => {
  it('founds a cluster with the identity that broker 0 proposes', async () => {
    const cluster = new TestCluster();
    const brokers = [await cluster.start(2, false), await cluster.start(1, false), await cluster.start(0, false)];
    await cluster.scheduler.runFor(5000);
    for (const { lines } of brokers) expect(lines).toContain('founded: of broker 0');
  });

  it('waits for all others in a new cluster, and then votes', async () => {
    const cluster = new TestCluster();
    const [zero, one] = [await cluster.start(0, false), await cluster.start(1, false)];
    await cluster.scheduler.runFor(5000);
    expect([zero.isFirst, one.isFirst]).toEqual([undefined, undefined]);
    const two = await cluster.start(2, false);
    await cluster.scheduler.runFor(5000);
    expect([zero.isFirst, one.isFirst, two.isFirst]).toEqual([true, true, true]);
  });

  it('does not vote when the group exists, also if that is as old as the other processes', async () => {
    const cluster = new TestCluster();
    const brokers = [await cluster.start(0, false), await cluster.start(1, false), await cluster.start(2, false)];
    await cluster.scheduler.runFor(3000);
    for (const broker of brokers.slice(2)) cluster.kill(2, broker);
    const withoutDisk = await cluster.start(2, false);
    await cluster.scheduler.runFor(3000);
    expect(withoutDisk.isFirst).toBe(false);
  });

  it('does not vote as soon as one of the others has data, and one with data need not ask', async () => {
    const cluster = new TestCluster();
    const [withData, empty] = [await cluster.start(0, true), await cluster.start(1, false)];
    await cluster.scheduler.runFor(3000);
    expect([withData.isFirst, empty.isFirst]).toEqual([true, false]);
  });

  it('learns the remedy when it is refused for its number of partitions, and does not speak of a new cluster', async () => {
    const cluster = new TestCluster();
    await cluster.start(0, true);
    const { lines } = await cluster.start(1, false, 3, '6');
    await cluster.scheduler.runFor(20_000);
    expect(lines.join()).toContain('Give --partitions the number that the cluster began with');
    expect(lines.join()).not.toContain('a new cluster begins');
  });

  it('waits while the brokers were started with different sizes', async () => {
    const cluster = new TestCluster();
    const brokers = [await cluster.start(0, false), await cluster.start(1, false), await cluster.start(2, false, 5)];
    await cluster.scheduler.runFor(3000);
    expect(brokers.map(({ isFirst }) => isFirst)).toEqual([undefined, undefined, undefined]);
  });
});

describe('brokers with zones', () => {
  it('agree on places in different zones', async () => {
    const cluster = new TestCluster();
    const brokers = await Promise.all(['a', 'a', 'b'].map((zone, node) => cluster.start(node, false, 2, '3', zone)));
    await cluster.scheduler.runFor(5000);
    expect(brokers.map(({ isFirst, nodeIds }) => [isFirst, nodeIds])).toEqual([
      [true, [0, 2]],
      [false, undefined],
      [true, [0, 2]],
    ]);
  });

  it('wait for one that has none, and say so', async () => {
    const cluster = new TestCluster();
    const brokers = await Promise.all(['a', 'b', ''].map((zone, node) => cluster.start(node, false, 3, '3', zone)));
    await cluster.scheduler.runFor(5000);
    expect(brokers.map(({ isFirst }) => isFirst)).toEqual([undefined, undefined, undefined]);
    expect(brokers[2]?.lines.join()).toContain('no --zone here and 3 brokers, 3 replicas, a --zone elsewhere');
  });
});
