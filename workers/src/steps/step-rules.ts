/** How the handler of one task is held to its journal. */
import type { Logger } from '../log.ts';

type Doubt = 'worker-step-repeated' | 'worker-replay-departed' | 'worker-checkpoint-ignored';

export class StepRules {
  readonly #warned = new Set<Doubt>();
  /** What cannot be known to be right is refused, and not only logged. */
  readonly isStrict: boolean;
  /** For tests: the handler is replayed before each step that follows a new entry. */
  readonly replaysEachStep: boolean;

  constructor(isStrict: boolean, replaysEachStep = false) {
    this.isStrict = isStrict;
    this.replaysEachStep = replaysEachStep;
  }

  warnOnce(log: Logger, code: Doubt, message: string): void {
    if (this.#warned.has(code)) return;
    this.#warned.add(code);
    log.warn(message, { code });
  }
}
