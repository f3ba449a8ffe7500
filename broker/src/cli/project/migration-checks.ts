/** The flags with which both commands that migrate turn off the broker's checks. */
import type { CommandOptions } from '../rpc-command.ts';

export const MIGRATION_OVERRIDES = [
  ['--allow-stranded', 'migrate although instances will wait at a join for a branch that they have not begun'],
  ['--drop-compensation', 'migrate although completed activities can then no longer be compensated'],
] as const;

/** Returns the request fields that turn checks off. A check that stays on is omitted, because older brokers refuse these fields. */
export function migrationChecks(options: CommandOptions): { readonly checkJoins?: false; readonly checkCompensation?: false } {
  return {
    ...(options.isSet('allowStranded') && { checkJoins: false }),
    ...(options.isSet('dropCompensation') && { checkCompensation: false }),
  };
}
