/** Large jobs and messages that keep a broker short of memory or disk space. The jobs that it accepts must end too. */
import { type ActivatedJob, CompleteJobRequest, GatewayService, PublishMessageRequest } from '@millrace/proto/gateway';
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
/** Running jobs stay in memory. So many are twice the smallest budget. */
const LEASED_MAX = 128;

export class Ballast implements Part {
  readonly #client: Client;
  readonly #open = new Set<bigint>();
  readonly #leased: ActivatedJob[] = [];

  constructor(client: Client) {
    this.#client = client;
  }

  /** Resolves when the broker refuses more, or has had to page all older rows out. `isLeased`: it cannot page the jobs out. */
  async fill(isLeased: boolean): Promise<void> {
    const client = this.#client;
    const lease = { type: TYPE, timeout: FOREVER_MS, maxJobsToActivate: 1, requestTimeout: -1n, fetchVariable: ['none'] };
    for (let [count, bytes] = [0, PAYLOAD_BYTES]; count < (isLeased ? LEASED_MAX : PAIRS_MAX); count++) {
      const variables = JSON.stringify({ payload: String(count).padEnd(bytes, 'x') });
      const message = { name: TYPE, correlationKey: String(count), timeToLive: FOREVER_MS, variables };
      if (!isLeased) await client.call(GatewayService.publishMessage, PublishMessageRequest.fromPartial(message));
      const answer = await client.call(JobsService.enqueueJob, EnqueueJobRequest.fromPartial({ type: TYPE, variables }));
      if (!isProblem<CallFailure>(answer)) this.#open.add(answer.processInstanceKey);
      else if (answer.code !== status.RESOURCE_EXHAUSTED) throw new Error(`refused: the ballast: ${answer.problem}`);
      // The memory refuses a command by its size, so smaller ones fill the rest.
      else if (isLeased && bytes > 0) bytes = Math.floor(bytes / 4);
      else return;
      await (isLeased ? client.poll(lease, (jobs) => this.#leased.push(...jobs)) : client.pause(REPEAT_MS));
    }
    if (isLeased) throw new Error(`memory suffices: ${this.#leased.length} large jobs are running, and none was refused`);
  }

  async check(): Promise<undefined> {
    const client = this.#client;
    const complete = async ({ key: jobKey, processInstanceKey }: ActivatedJob): Promise<void> => {
      const answer = await client.call(GatewayService.completeJob, CompleteJobRequest.fromPartial({ jobKey }));
      if (!isProblem(answer)) this.#open.delete(processInstanceKey);
    };
    client.spawn(Promise.all([...this.#leased.map(complete), client.work(TYPE, complete)]));
    await client.world.retry(() => (this.#open.size === 0 ? undefined : `work stops: ${this.#open.size} large jobs do not end`));
  }
}
