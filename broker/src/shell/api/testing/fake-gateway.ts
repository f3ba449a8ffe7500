/** A gateway with fake partitions and a client, for the tests of the gateway. */
import { type Client, credentials, type Metadata, type ServiceError } from '@grpc/grpc-js';
import { GatewayClient } from '@millrace/proto/gateway';
import type { BrokerView, ClusterView } from '../../gateway/service/context/gateway-context.ts';
import { FakePartition } from '../../gateway/service/testing/fake-partition.ts';
import type { Partition } from '../../partition/replica/partition.ts';
import { PartitionList } from '../../partition/replica/partition-list.ts';
import { systemPlatform } from '../../platform/platform.ts';
import { type Gateway, type GatewayOptions, openGateway } from '../server/gateway.ts';

/** A running gateway with its client and partitions. */
export interface FakeGateway {
  readonly gateway: Gateway;
  readonly client: GatewayClient;
  readonly partitions: readonly FakePartition[];
  /** The first partition. */
  readonly partition: FakePartition;
  /** Returns a partition by its id, from 1. */
  partitionOf(id: number): FakePartition;
  close(): Promise<void>;
}

/** Returns a cluster of one broker with these partitions. */
export function fakeCluster(partitions: readonly FakePartition[]): ClusterView {
  const brokers = (): readonly BrokerView[] => [
    {
      nodeId: 0,
      host: '127.0.0.1',
      internalPort: 26502,
      gatewayAddress: '127.0.0.1:26500',
      version: '0.1.0',
      alive: true,
      partitions: partitions.map((partition) => ({ ...partition.status() })),
    },
  ];
  return {
    clusterId: 0,
    nodeId: 0,
    clusterSize: 1,
    partitionCount: partitions.length,
    replicationFactor: 1,
    version: '0.1.0',
    brokers,
    askBrokers: async () => brokers(),
    messageMove: async () => undefined,
    restAddress: () => '127.0.0.1:8080',
    addPartitions: async () => ({ problem: 'the partitions of a test are fixed', isGoingOn: false }),
  };
}

/** `MILLRACE_TRANSPORT=grpc-js` runs the tests of the gateway on the other transport. */
const transport = process.env['MILLRACE_TRANSPORT'] === 'grpc-js' ? 'grpc-js' : 'millrace';

/** The way from a gateway to its partitions. */
export interface Way {
  readonly partitions: readonly Partition[];
  close(): Promise<void>;
}

type OpenWay = (partitions: readonly FakePartition[]) => Promise<Way>;

let openWay: OpenWay = (partitions) => Promise.resolve({ partitions, close: () => Promise.resolve() });

/** Makes all later gateways reach their partitions in another way than by direct calls. */
export function reachPartitionsBy(open: OpenWay): void {
  openWay = open;
}

/** Starts a gateway on a free port. */
export async function openFakeGateway(partitionCount = 1, options: Partial<GatewayOptions> = {}): Promise<FakeGateway> {
  const partitions = Array.from({ length: partitionCount }, (_, index) => new FakePartition(index + 1));
  const partitionOf = (id: number): FakePartition => {
    const found = partitions.find((partition) => partition.id === id);
    if (found === undefined) throw new Error(`no partition ${id}`);
    return found;
  };
  const { clock, timers } = systemPlatform;
  const way = await openWay(partitions);
  const gateway = await openGateway({
    host: '127.0.0.1',
    port: 0,
    cluster: fakeCluster(partitions),
    partitions: new PartitionList(way.partitions),
    firstPartitionCount: partitionCount,
    clock,
    timers,
    transport,
    ...options,
  });
  const client = new GatewayClient(gateway.address, credentials.createInsecure());
  return {
    gateway,
    client,
    partitions,
    partition: partitionOf(1),
    partitionOf,
    async close() {
      client.close();
      await gateway.close();
      await way.close();
    },
  };
}

/** Makes a unary call. Rejects with the error of the call. */
export function unary<Request, Response>(
  client: Client,
  method: (request: Request, callback: (error: ServiceError | null, response: Response) => void) => unknown,
  request: Request,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    method.call(client, request, (error, response) => (error === null ? resolve(response) : reject(error)));
  });
}

/** Returns the error that a call ends with, or undefined when it succeeds. */
export async function failure(call: Promise<unknown>): Promise<{ code: number; details: string; metadata: Metadata } | undefined> {
  try {
    await call;
    return undefined;
  } catch (error) {
    return error as ServiceError;
  }
}
