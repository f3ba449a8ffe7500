/**
 * The platform: everything that the broker gets from the machine. Tests replace it by a simulated
 * one.
 */

import type { Build } from '../../core/protocol/levels.ts';
import { type Clock, systemClock } from './clock.ts';
import type { Disk } from './disk.ts';
import { type MemoryLimits, memoryLimits } from './memory-limits.ts';
import type { Network } from './network.ts';
import { nodeDisk } from './node-disk.ts';
import { nodeNetwork } from './node-network.ts';
import { type ProcessUsage, processUsage } from './process-usage.ts';
import { type Random, systemRandom } from './random.ts';
import { systemTimers, type Timers } from './timers.ts';

/** Clock, random numbers, timers, disk and network. */
export interface Platform {
  readonly clock: Clock;
  readonly random: Random;
  readonly timers: Timers;
  readonly disk: Disk;
  readonly network: Network;
  /** Undefined in a simulation. */
  readonly usage?: (() => ProcessUsage) | undefined;
  /** Without it, a broker has no budgets for its memory and its disk. */
  readonly memoryLimits?: (() => MemoryLimits) | undefined;
  /** Lets a test run a broker as another build. Default: this one. */
  readonly build?: Build | undefined;
}

/** The platform of this machine. */
export const systemPlatform: Platform = {
  clock: systemClock,
  random: systemRandom,
  timers: systemTimers,
  disk: nodeDisk,
  network: nodeNetwork,
  usage: processUsage,
  memoryLimits,
};
