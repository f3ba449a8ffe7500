/**
 * The type of a CLI command that may make several calls through the client, and prints its own output. Commands that make just one call
 * have the type in `rpc-command.ts`.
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
  /**
   * The options of `client`, without addresses, if they are not the defaults. A command that opens another client passes them on, so that
   * it keeps the caller's credentials.
   */
  readonly clientOptions?: ClientOptions;
  readonly positional: readonly string[];
  readonly options: CommandOptions;
  readonly json: boolean;
}
