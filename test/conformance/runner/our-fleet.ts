/** Starts clusters of one broker and one partition each, and a proxy that stands in for a broker under a suite. */
import { asProcesses } from '../../features/cluster/as-processes.ts';
import { portOf } from '../../features/cluster/backend.ts';
import { Fleet } from '../../features/cluster/fleet.ts';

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
  // The machine may be busy with other tests.
  const patient = { silenceTimeoutMs: 30_000 };
  const fleet = await Fleet.start(asProcesses(), count, { clock, restPort: 0 }, patient);
  const { gatewayAddress, restAddress, managementAddress } = fleet.proxy;
  return {
    gatewayAddress,
    restAddress,
    managementAddress,
    async killAndRestart() {
      await fleet.proxies.pop()?.kill();
      await fleet.addProxy({
        ...patient,
        port: portOf(gatewayAddress),
        restPort: portOf(restAddress),
        managementPort: portOf(managementAddress),
      });
    },
    stop: () => fleet.stop(),
  };
}
