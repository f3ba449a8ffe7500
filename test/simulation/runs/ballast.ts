/** Large jobs and messages that keep a broker short of memory or disk space. The jobs that it accepts must end too. */
import { CompleteJobRequest, GatewayService, PublishMessageRequest } from '@millrace/proto/gateway';
import { EnqueueJobRequest, JobsService } from '@millrace/proto/v1/jobs';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { Part } from '../world/world.ts';
import { type Client, REPEAT_MS } from './client.ts';
import { FOREVER_MS } from './walk-client.ts';

const TYPE = 'ballast';
const PAYLOAD_BYTES = 400_000;
/** Pairs of a job and a message. Each kind is twice what the smallest memory budget keeps of it. */
const PAIRS_MAX = 16;

export class Ballast implements Part {
  readonly #client: Client;
  readonly #open = new Set<bigint>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Resolves when the broker refuses more, or has had to page all older rows out. */
  async fill(): Promise<void> {
    const client = this.#client;
    for (let pair = 0; pair < PAIRS_MAX; pair++) {
      const variables = JSON.stringify({ payload: String(pair).padEnd(PAYLOAD_BYTES, 'x') });
      const message = { name: TYPE, correlationKey: String(pair), timeToLive: FOREVER_MS, variables };
      await client.call(GatewayService.publishMessage, PublishMessageRequest.fromPartial(message));
      const answer = await client.call(JobsService.enqueueJob, EnqueueJobRequest.fromPartial({ type: TYPE, variables }));
      if (!isProblem<CallFailure>(answer)) this.#open.add(answer.processInstanceKey);
      else if (answer.code !== status.RESOURCE_EXHAUSTED) throw new Error(`refused: the ballast: ${answer.problem}`);
      else return;
      await client.pause(REPEAT_MS);
    }
  }

  async check(): Promise<undefined> {
    const client = this.#client;
    client.spawn(
      client.work(TYPE, async ({ key: jobKey, processInstanceKey }) => {
        const answer = await client.call(GatewayService.completeJob, CompleteJobRequest.fromPartial({ jobKey }));
        if (!isProblem(answer)) this.#open.delete(processInstanceKey);
      }),
    );
    await client.world.retry(() => (this.#open.size === 0 ? undefined : `work stops: ${this.#open.size} large jobs do not end`));
  }
}
