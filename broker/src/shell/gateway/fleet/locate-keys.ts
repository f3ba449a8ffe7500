/** Asks another cluster whether it has the process instance of a key, or where that has moved to. Proxies and brokers both use it. */

import { clusterOfKey } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { LinkService } from '../../../gen/proto/millrace/fleet/v1/link.ts';
import { refuse } from '../service/requests/refusal.ts';
import { LOOKUP_MS, type Locate, type Located } from '../service/routing/moved-keys.ts';
import type { Channel } from './channel.ts';

/**
 * Stands in for a cluster that is declared lost. It may return with an instance that has moved to it, so its keys are reported as
 * unavailable, and never as ended.
 */
export function locateAtLost(clusterId: number): Locate {
  const lost = refuse(status.UNAVAILABLE, `cluster ${clusterId} is declared lost`);
  return async (keys) => (clusterOfKey(keys[0] ?? -1n) === clusterId ? lost : { keys, place: 'UNKNOWN' });
}

export function locateAt(clusterId: number, channel: Channel): Locate {
  return async (keys) => {
    // The cluster may ask its partitions in two rounds.
    const response = await channel.call(LinkService.locateKeys, { keys: [...keys] }, { timeoutMs: 2 * LOOKUP_MS });
    return isProblem(response) ? refuse(response.code, `cluster ${clusterId}: ${response.problem}`) : (response as Located);
  };
}
