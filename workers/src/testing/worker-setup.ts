/** A worker for tests, with a gateway in memory and a virtual clock. */

import type { WorkerOptions } from '../options.ts';
import { silentLogger } from '../telemetry/log.ts';
import { worker } from '../worker.ts';
import { createMemoryGateway, type MemoryGatewayOptions } from './memory-gateway.ts';
import { createVirtualTiming } from './virtual-timing.ts';

/** Returns a virtual clock, a gateway, and `declare`, which makes a worker builder that uses both. */
export function setUpWorker(gatewayOptions: MemoryGatewayOptions = {}, options: WorkerOptions = {}) {
  const timing = createVirtualTiming();
  const gateway = createMemoryGateway(timing, gatewayOptions);
  return { timing, gateway, declare: () => worker({ gateway, timing, log: silentLogger, ...options }) };
}

/** Lets the virtual clock run while a drain waits. */
export async function closed<T>(drain: Promise<T>, timing: { advance(milliseconds: number): Promise<void> }): Promise<T> {
  await timing.advance(15_000);
  return drain;
}
