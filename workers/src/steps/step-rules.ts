/** How the handler of one task is held to its journal. */
import type { Edition } from '@millrace/client';
import type { Logger } from '../telemetry/log.ts';

export class StepRules {
  readonly #warned = new Set<string>();
  /** What cannot be known to be right is refused, and not only logged. */
  readonly isStrict: boolean;
  /** `replay each step`: before each step that follows a new entry. `dry`: nothing new begins, and all open entries count as the past. */
  readonly trial: 'replay each step' | 'dry' | undefined;
  /** The default for the jobs that the handler calls or enqueues. */
  readonly onExhausted: 'fail' | undefined;
  readonly edition: Edition | undefined;

  constructor({ isStrict, trial, edition }: { isStrict: boolean; trial?: StepRules['trial']; edition?: Edition | undefined }) {
    this.isStrict = isStrict;
    this.trial = trial;
    this.edition = edition;
    this.onExhausted = edition && 'fail';
  }

  warnOnce(log: Logger, fields: { readonly code: string }, message: string): void {
    if (this.#warned.has(fields.code)) return;
    this.#warned.add(fields.code);
    log.warn(message, fields);
  }
}
