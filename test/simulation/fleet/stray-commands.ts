/** Loses, delays and doubles single commands between partitions. Lines keep their order, so a request to call a move off would never win. */
import type { AnyCommand } from '../../../broker/src/core/protocol/record.ts';
import type { OpenPartitionOptions } from '../../../broker/src/shell/partition/replica/open-options.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';

const DELAY_MS_MAX = 1_500;
const STRAYING: ReadonlySet<string> = new Set(['INSTANCE_MOVE', 'MESSAGE_SUBSCRIPTION', 'PROCESS_MESSAGE_SUBSCRIPTION']);

export class StrayCommands {
  /** See `Knobs.strayShare`. */
  share = 0;
  readonly #random: Random;
  readonly #lost = new Set<string>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Loses all commands of a kind. Returns a function that ends that. */
  lose(valueType: AnyCommand['valueType'], intent: AnyCommand['intent']): () => void {
    this.#lost.add(`${valueType} ${intent}`);
    return () => void this.#lost.delete(`${valueType} ${intent}`);
  }

  /** Returns the options of a partition whose commands may go astray. */
  of(options: OpenPartitionOptions): OpenPartitionOptions {
    const { fleetLink, platform } = options;
    const pass = ({ valueType, intent }: AnyCommand, send: () => void): void => {
      if (this.#lost.has(`${valueType} ${intent}`)) return;
      if (this.share === 0 || !STRAYING.has(valueType) || this.#random.fraction() >= this.share) return send();
      const fate = (['lost', 'late', 'doubled'] as const)[this.#random.integer(3)];
      if (fate === 'doubled') send();
      // A subscription is repeated only after ten seconds, which would make each seed much longer.
      if (fate !== 'lost' || valueType !== 'INSTANCE_MOVE') platform.timers.schedule(this.#random.integer(DELAY_MS_MAX), send);
    };
    return {
      ...options,
      send: (to, command) => pass(command, () => options.send(to, command)),
      fleetLink: fleetLink && { ...fleetLink, send: (...sent) => pass(sent[2], () => fleetLink.send(...sent)) },
    };
  }
}
