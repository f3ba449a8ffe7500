/** One run of the benchmark `end-to-end`, on brokers of its own. */
import { setTimeout as wait } from 'node:timers/promises';
import { type BrokersOptions, startBrokers } from '../load/brokers.ts';
import { ClosedLoop, type LoopFigures } from '../load/closed-loop.ts';
import { startApplication } from './application.ts';
import { countsOf, perInstance } from './broker-counts.ts';

export interface Run extends BrokersOptions {
  readonly shape: string;
  readonly inFlight: number;
  /** Whether client and worker reach the brokers through a proxy. */
  readonly hasProxy?: boolean;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

interface RunFigures extends LoopFigures {
  /** Creations that overload refused, and that were repeated. */
  readonly refused: number;
  /** Resident memory of the largest broker at the end. */
  readonly megabytes: number;
  /** The proxy's part of `brokerCpuMicros`. */
  readonly proxyCpuMicros?: number;
}

/** Returns the figures of a run, with the counts of {@link perInstance}. */
export async function measureShape({ shape, inFlight, hasProxy, warmUpSeconds, seconds, ...options }: Run): Promise<RunFigures> {
  const brokers = await startBrokers(options);
  try {
    const { all } = brokers;
    const proxy = hasProxy === true ? await brokers.startProxy() : undefined;
    const proxyMicros = (): number => proxy?.cpuMicros() ?? 0;
    const loop = new ClosedLoop(inFlight);
    const addresses = (proxy === undefined ? all : [proxy]).map(({ gateway }) => gateway);
    const application = await startApplication(shape, addresses, loop);
    // The first request over HTTP makes V8 compile the code of all sockets anew. That belongs to the warm-up.
    await Promise.all(all.map(countsOf));
    loop.run(application.start);
    await wait(warmUpSeconds * 1000);
    const before = await Promise.all(all.map(countsOf));
    const refusedBefore = application.refused();
    const proxyBefore = proxyMicros();
    const figures = await loop.measure(seconds, () => brokers.cpuMicros() + proxyMicros());
    const ofProxy = proxy && { proxyCpuMicros: Math.round((proxyMicros() - proxyBefore) / loop.completed) };
    const counts = perInstance(before, await Promise.all(all.map(countsOf)), loop.completed);
    const megabytes = Math.round(Math.max(...all.map((one) => one.residentBytes())) / 2 ** 20);
    const refused = application.refused() - refusedBefore;
    loop.stop();
    await application.close();
    return { ...figures, ...ofProxy, refused, megabytes, ...counts };
  } finally {
    await brokers.stop();
  }
}
