/**
 * Waits for definitions that are on their way to a partition. A deployment does not wait for a partition that is changing its leader, and a
 * create with a request id or a business id cannot fail over to another partition.
 */

import type { Partition } from '../../../partition/replica/partition.ts';
import { sleep, type Timers } from '../../../platform/timers.ts';

/** Time between two polls of the deployment partition, in milliseconds, and their number. */
const POLL_MS = 100;
const POLLS_MAX = 150;

/**
 * Resolves with true when a partition has all that was deployed. False: it still lacks something, or the deployment
 * partition cannot tell. `isOver`: whether the caller has stopped waiting.
 */
export async function hasCaughtUp(partition: Partition, deployment: Partition, timers: Timers, isOver: () => boolean): Promise<boolean> {
  for (let polls = 0; polls < POLLS_MAX && !isOver(); polls++) {
    const isKnown = await deployment.refreshStatus().then(
      () => true,
      () => false,
    );
    if (isKnown && deployment.status().awaitedPartitions?.includes(partition.id) !== true) return true;
    await sleep(timers, POLL_MS);
  }
  return false;
}
