/** How the handler of one task is held to its journal. */
import type { Logger } from '../log.ts';

export class StepRules {
  readonly #warned = new Set<string>();
  /** What cannot be known to be right is refused, and not only logged. */
  readonly isStrict: boolean;
  /** For tests: the handler is replayed before each step that follows a new entry. */
  readonly replaysEachStep: boolean;

  constructor(isStrict: boolean, replaysEachStep = false) {
    this.isStrict = isStrict;
    this.replaysEachStep = replaysEachStep;
  }

  warnOnce(log: Logger, fields: { readonly code: string }, message: string): void {
    if (this.#warned.has(fields.code)) return;
    this.#warned.add(fields.code);
    log.warn(message, fields);
  }
}
