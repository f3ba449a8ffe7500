/** Starts clusters of one broker and one partition each, and a proxy that stands in for a broker under a suite. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BrokerProcess, startBrokerProcess, startProxyProcess } from '../../broker-process.ts';

/** With more than 0, suites run through a proxy with so many clusters. */
export const CLUSTERS = Number(process.env.CLUSTERS ?? 0);

export interface OurFleet {
  readonly gatewayAddress: string;
  readonly restAddress: string;
  readonly managementAddress: string;
  /** Kills the proxy and starts another one on the same ports. */
  killAndRestart(): Promise<void>;
  stop(): Promise<void>;
}

export async function startFleet(clock: string, count = CLUSTERS): Promise<OurFleet> {
  const folder = await mkdtemp(join(tmpdir(), 'millrace-conformance-'));
  const start = (id: string): Promise<BrokerProcess> =>
    startBrokerProcess(join(folder, id), ['--cluster-id', id, '--clock', clock, '--rest-port', '0']);
  const brokers = await Promise.all(Array.from({ length: count }, (_, id) => start(String(id))));
  // The machine may be busy with other tests.
  const flags = ['--clusters', brokers.map(({ gateway }) => gateway).join(), '--silence-timeout-ms', '30000'];
  let proxy = await startProxyProcess([...flags, '--rest-port', '0']);
  const { gateway, management, rest = '' } = proxy;
  const ports = Object.entries({ '--port': gateway, '--management-port': management, '--rest-port': rest });
  return {
    gatewayAddress: gateway,
    restAddress: rest,
    managementAddress: management,
    async killAndRestart() {
      await proxy.kill();
      proxy = await startProxyProcess([...flags, ...ports.flatMap(([flag, address]) => [flag, address.replace(/.*:/, '')])]);
    },
    async stop() {
      for (const one of [proxy, ...brokers]) await one.stop();
      await rm(folder, { recursive: true, force: true });
    },
  };
}
