/** Handlers that enqueue their own successor, so that their id or sequence is never free. They must go on, one round after another. */
import { type ActivatedJob, CompleteJobRequest, GatewayService } from '@millrace/proto/gateway';
import { EnqueueJobRequest, IfExists, JobsService } from '@millrace/proto/v1/jobs';
import type { Part } from '../world/world.ts';
import type { Client } from './client.ts';

const TYPE = 'chain';
/** Of each kind. Added partitions take about half of them over. */
const CHAINS = 3;
const ROUND_MS_MAX = 1_000;
/** Each chain must make so many after the last fault. */
const LAST_ROUNDS = 2;

interface Chain {
  readonly options: Partial<EnqueueJobRequest>;
  /** The latest round that a worker has got, and the latest whose completion it has sent. */
  begun: number;
  ending: number;
  lastRound: number;
}

export class Chains implements Part {
  readonly #client: Client;
  readonly #chains: readonly Chain[];

  constructor(client: Client) {
    this.#client = client;
    const names = Array.from({ length: CHAINS }, (_, index) => `chain-${index}-${client.world.random.integer(1_000)}`);
    const options = names.flatMap((name) => [{ id: name, ifExists: IfExists.IF_EXISTS_AFTER }, { sequence: name }]);
    this.#chains = options.map((one) => ({ options: one, begun: 0, ending: 0, lastRound: Infinity }));
  }

  begin(): void {
    this.#client.spawn(this.#client.work(TYPE, (job) => this.#handle(job)));
    for (const chain of this.#chains.keys()) this.#client.spawn(this.#enqueue(chain, 1));
  }

  heal(): void {
    for (const chain of this.#chains) chain.lastRound = chain.begun + LAST_ROUNDS;
  }

  async check(): Promise<string> {
    await this.#client.world.retry(() => {
      const stuck = this.#chains.find(({ ending, lastRound }) => ending < lastRound);
      return stuck && `chain stops: ${JSON.stringify(stuck.options)} in round ${stuck.begun}`;
    });
    return this.#chains.map(({ ending }) => ending).join();
  }

  async #handle({ key: jobKey, variables }: ActivatedJob): Promise<void> {
    const client = this.#client;
    const { index, round } = JSON.parse(variables) as { index: number; round: number };
    const chain = this.#chains[index] as Chain;
    client.tell(`gets ${variables} as job ${jobKey}`);
    if (round > chain.ending + 1)
      throw new Error(`out of order: round ${round} of ${JSON.stringify(chain.options)} follows ${chain.ending}`);
    chain.begun = Math.max(chain.begun, round);
    await client.pause(ROUND_MS_MAX * client.world.random.fraction());
    if (round < chain.lastRound) await this.#enqueue(index, round + 1);
    if (round > chain.ending) client.world.mark('rounds');
    chain.ending = Math.max(chain.ending, round);
    await client.call(GatewayService.completeJob, CompleteJobRequest.fromPartial({ jobKey }));
  }

  /** A handler that runs again repeats the request id. */
  async #enqueue(index: number, round: number): Promise<void> {
    const job = { type: TYPE, variables: JSON.stringify({ index, round }), requestId: `chain-${index}-${round}` };
    await this.#client.insist(JobsService.enqueueJob, EnqueueJobRequest.fromPartial({ ...job, ...this.#chains[index]?.options }));
  }
}
