/**
 * Starts our broker in its own process, by default with a clock that the test moves. With BROKERS=3 it
 * is a cluster, which has as many partitions, or PARTITIONS. With CLUSTERS=2 it is a proxy.
 */
import { TestCluster } from '../../faults/cluster.ts';
import { CLUSTERS, startFleet } from './our-fleet.ts';

/** A running broker of ours. */
export interface OurBroker {
  readonly gatewayAddress: string;
  readonly recordsUrl: string;
  /** Moves the broker's clock forward. */
  advanceClock(ms: number): Promise<void>;
  /** Kills the process without a warning and starts another one on the same ports and data. */
  killAndRestart(): Promise<void>;
  stop(): Promise<void>;
}

export const BROKERS = Number(process.env.BROKERS ?? (CLUSTERS || 1));
export const PARTITIONS = Number(process.env.PARTITIONS ?? BROKERS);
const REPLICAS_MAX = 3;

/**
 * Spawns `millrace broker` on free ports with an empty data folder; fails when it is not ready
 * within 60 s.
 */
export function startBroker(clock: Clock = 'controlled'): Promise<OurBroker> {
  if (CLUSTERS > 0) return startProxy(clock);
  return startCluster(clock);
}

type Clock = 'controlled' | 'system';

async function startProxy(clock: Clock): Promise<OurBroker> {
  const fleet = await startFleet(clock);
  const { managementAddress: management } = fleet;
  if (clock === 'controlled') await moveClock(management, { pin: new Date().toISOString() });
  return {
    ...fleet,
    recordsUrl: `http://${management}/records`,
    advanceClock: (ms) => moveClock(management, { advance: `PT${ms / 1000}S` }),
  };
}

/** Tests use the first broker of the cluster. */
async function startCluster(clock: Clock): Promise<OurBroker> {
  const shape = { brokers: BROKERS, partitions: PARTITIONS, replicationFactor: Math.min(BROKERS, REPLICAS_MAX) };
  const cluster = await TestCluster.start({ ...shape, flags: { clock, ...(BROKERS === 1 && { readModel: 'sqlite' }) } });
  const moveClocks = async (move: object): Promise<void> => {
    await Promise.all(cluster.nodes.map((node) => moveClock(cluster.broker(node).management, move)));
  };
  // Stops the clock, so that no timer fires between two steps on a slow machine.
  if (clock === 'controlled') await moveClocks({ pin: new Date().toISOString() });
  const { gateway, management } = cluster.broker(0);
  return {
    gatewayAddress: gateway,
    recordsUrl: `http://${management}/records`,
    advanceClock: (ms) => moveClocks({ advance: `PT${ms / 1000}S` }),
    async killAndRestart() {
      await cluster.kill(0);
      await cluster.startBroker(0);
    },
    stop: () => cluster.stop(),
  };
}

async function moveClock(management: string, move: object): Promise<void> {
  const answer = await fetch(`http://${management}/clock`, {
    method: 'POST',
    body: JSON.stringify(move),
    headers: { 'content-type': 'application/json' },
  });
  if (!answer.ok) throw new Error(`Expected to move the clock, but the answer was ${answer.status}`);
}
