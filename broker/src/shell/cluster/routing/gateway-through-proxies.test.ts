/** The tests of the gateway once more: its partitions belong to another member. */

import { reachPartitionsBy } from '../../api/testing/fake-gateway.ts';
import { systemPlatform } from '../../platform/platform.ts';
import { openPeers } from '../peers/connected-peers.ts';
import { PartitionProxies } from './partition-proxies.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
const leaders = { leaderOf: () => 'broker', onChange: () => () => undefined };

reachPartitionsBy(async (partitions) => {
  const open = (id: string) =>
    openPeers({ platform: systemPlatform, id, listen: { host: '127.0.0.1', port: 0 }, advertiseHost: '127.0.0.1', mustMatch: {}, log });
  const [broker, gateway] = [await open('broker'), await open('gateway')];
  gateway.setAddress('broker', broker.address);
  const common = { leaders, platform: systemPlatform, clusterId: 0 };
  const served = new PartitionProxies({ ...common, peers: broker });
  for (const partition of partitions) served.attach({ partition, leases: () => new Map(), activationsAnswered: () => Promise.resolve() });
  const proxies = new PartitionProxies({ ...common, peers: gateway });
  return {
    partitions: partitions.map(({ id }) => proxies.partition(id)),
    async close() {
      proxies.close();
      served.close();
      await Promise.all([gateway.close(), broker.close()]);
    },
  };
});

await import('../../api/server/gateway.test.ts');
await import('../../api/grpc/jobs.test.ts');
await import('../../api/v1/job-stream.test.ts');
await import('../../api/v1/services.test.ts');
