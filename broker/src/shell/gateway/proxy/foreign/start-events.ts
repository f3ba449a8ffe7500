/**
 * Knows which messages and signals start a process in the fleet's own clusters. The proxy does not copy those to foreign (Zeebe) clusters,
 * where they would start a second instance.
 */

import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { InspectMemberRequest, LinkService, type StartEvent } from '../../../../gen/proto/millrace/fleet/v1/link.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { CallFailure } from '../../fleet/channel.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import type { Clusters } from '../clusters.ts';

/**
 * An answer is used for so long after it was asked for, ms. A deployment waits as long before it is copied, so no proxy
 * copies a message to a cluster in which it starts the same process.
 */
export const START_EVENTS_AGE_MS = 250;

export class StartEvents {
  readonly #clusters: Clusters;
  readonly #clock: Clock;
  #askedMs = Number.NEGATIVE_INFINITY;
  #answer: Promise<ReadonlySet<string> | Refusal> | undefined;

  constructor(clusters: Clusters, clock: Clock) {
    this.#clusters = clusters;
    this.#clock = clock;
  }

  async has(event: StartEvent): Promise<boolean | Refusal> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#answer === undefined || nowMs - this.#askedMs >= START_EVENTS_AGE_MS) {
      this.#askedMs = nowMs;
      this.#answer = this.#ask();
    }
    const known = await this.#answer;
    return isProblem<Refusal>(known) ? known : known.has(textOf(event));
  }

  /** Asks the home first, the cluster that gets each deployment before the others. A joining cluster may have none, and is not asked. */
  async #ask(): Promise<ReadonlySet<string> | Refusal> {
    const { all, list } = this.#clusters;
    const able = all.filter(({ health, entry }) => health === 'up' && !entry.isForeign && ['active', 'draining'].includes(entry.state));
    const request = InspectMemberRequest.fromPartial({ withStartEvents: true });
    for (const { channel } of able.sort((one, other) => Number(other.id === list?.homeId) - Number(one.id === list?.homeId))) {
      const answer = await channel.call(LinkService.inspectMember, request);
      if (!isProblem<CallFailure>(answer) && answer.report?.silentPartitions.includes(1) === false)
        return new Set(answer.startEvents.map(textOf));
    }
    const problem = 'no cluster can say now which messages and signals start a process; repeat the call';
    return { ...refuse(status.UNAVAILABLE, problem), isUnwritten: true };
  }
}

function textOf({ kind, tenantId, name }: StartEvent): string {
  return JSON.stringify([kind, tenantId, name]);
}
