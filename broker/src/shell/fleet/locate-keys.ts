/** Asks another cluster about keys that may have moved, for proxies and for brokers. */
import { isProblem } from '../../core/protocol/problem.ts';
import { LinkService } from '../../gen/proto/millrace/fleet/v1/link.ts';
import { LOOKUP_MS, type Locate, type Located } from '../service/moved-keys.ts';
import { refuse } from '../service/refusal.ts';
import type { Channel } from './channel.ts';

export function locateAt(clusterId: number, channel: Channel): Locate {
  return async (keys) => {
    // The cluster may ask its partitions in two rounds.
    const response = await channel.call(LinkService.locateKeys, { keys: [...keys] }, { timeoutMs: 2 * LOOKUP_MS });
    return isProblem(response) ? refuse(response.code, `cluster ${clusterId}: ${response.problem}`) : (response as Located);
  };
}
