/**
 * Holds the commands of moves back until the archive has the steps that sent them. A standby that lacked such a step would run an
 * instance that has left, or not know one that has come. `test/simulation/promotions/model.ts` shows both.
 */
import type { Problem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Logger } from '../../platform/logger.ts';

/** Commands that wait for the next barrier. Further ones are dropped, and their partitions repeat them. */
const WAITING_MAX = 50_000;

export class OutputCommit {
  readonly #barrier: () => Promise<Problem | undefined>;
  readonly #log: Logger;
  readonly #waiting: (() => void)[] = [];
  #isRunning = false;
  #isFailing = false;

  /** `barrier`: see `ClusterArchive.barrier`. */
  constructor(barrier: () => Promise<Problem | undefined>, log: Logger) {
    this.#barrier = barrier;
    this.#log = log;
  }

  /** Calls `send` when the command may leave the cluster, or never. */
  release(command: AnyCommand, send: () => void): void {
    if (!isOfMove(command)) return send();
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push(send);
    if (this.#isRunning) return;
    this.#isRunning = true;
    // The other commands of this batch share the barrier.
    queueMicrotask(() => void this.#run());
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      const sends = this.#waiting.splice(0);
      const failure = await this.#barrier();
      if (failure === undefined) for (const send of sends) send();
      else if (!this.#isFailing) this.#log.warn({}, `moves between clusters wait for the archive: ${failure.problem}`);
      this.#isFailing = failure !== undefined;
    }
    this.#isRunning = false;
  }
}

/** A subscription with a former key is readdressed. */
function isOfMove(command: AnyCommand): boolean {
  return command.valueType === 'INSTANCE_MOVE' || (command.valueType === 'MESSAGE_SUBSCRIPTION' && command.value.formerKey >= 0n);
}
