/** How the handler of one task is held to its journal. */
import type { Logger } from '../telemetry/log.ts';

export class StepRules {
  readonly #warned = new Set<string>();
  /** What cannot be known to be right is refused, and not only logged. */
  readonly isStrict: boolean;
  /** `replay each step`: before each step that follows a new entry. `dry`: nothing new begins, and all open entries count as the past. */
  readonly trial: 'replay each step' | 'dry' | undefined;

  constructor(isStrict: boolean, trial?: StepRules['trial']) {
    this.isStrict = isStrict;
    this.trial = trial;
  }

  warnOnce(log: Logger, fields: { readonly code: string }, message: string): void {
    if (this.#warned.has(fields.code)) return;
    this.#warned.add(fields.code);
    log.warn(message, fields);
  }
}
