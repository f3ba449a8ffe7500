/**
 * The type of a command that uses the client for a person: it can make several calls, and prints what
 * the person needs to know. `rpc-command.ts` has those that make one call.
 */
import type { Client, ClientOptions } from '@millrace/client';
import type { CommandOptions } from './rpc-command.ts';

/** One command, with its options in the syntax of commander. */
export interface ClientCommand {
  readonly name: string;
  /** Begins with a verb. */
  readonly description: string;
  readonly arguments?: string;
  readonly options?: readonly (readonly [flags: string, meaning: string])[];
  /** It can delete, cancel or change many things, so its options are checked by `bulk-options.ts`. */
  readonly isBulk?: boolean;
  /** Prints the answer: tables and sentences, or JSON. Resolves with false if something failed. */
  run(call: CommandCall): Promise<boolean>;
}

/** What a command was called with. */
export interface CommandCall {
  readonly client: Client;
  /** The options of `client`, without addresses, if they are not the usual ones. Further clients act for the same caller. */
  readonly clientOptions?: ClientOptions;
  readonly positional: readonly string[];
  readonly options: CommandOptions;
  readonly json: boolean;
}
