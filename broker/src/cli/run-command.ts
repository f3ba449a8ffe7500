/** Runs a command of `millrace` for another program: with that program's credentials, and with the output as a text. */
import type { ClientOptions } from '@millrace/client';
import { checkOptions } from './bulk-options.ts';
import { UsageError } from './exit.ts';
import { collectOutput } from './output.ts';
import { queryCommands } from './queries/query-commands.ts';
import type { CommandOptions } from './rpc-command.ts';
import { rpcCommands } from './rpc-commands.ts';
import { printRpc, withClient } from './with-client.ts';

/** A command line, already parsed. */
export interface CommandRequest {
  /** A command that calls a gateway, such as `show` or `set-variables`; not `admin`, `status` or `worker`. */
  readonly name: string;
  readonly arguments?: readonly string[];
  /** By their names in camel case. They mean what they mean on a command line, so `@FILE` as variables reads a file. */
  readonly options?: Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;
  /** As `--json`. */
  readonly json?: boolean;
}

/** What a command printed, with its warnings and its error. */
export interface CommandOutput {
  readonly text: string;
  /** Whether the program would end with exit code 0. */
  readonly succeeded: boolean;
}

/** Runs a command with a client of its own. Never rejects, and writes nothing to the standard streams. */
export async function runCommand(request: CommandRequest, connection: Omit<ClientOptions, 'address'> = {}): Promise<CommandOutput> {
  const lines: string[] = [];
  const succeeded = await collectOutput(lines, () => run(request, connection)).catch((error: unknown) => {
    lines.push(error instanceof Error ? error.message : String(error));
    return false;
  });
  return { text: lines.join('\n'), succeeded };
}

async function run(request: CommandRequest, { addresses, ...clientOptions }: ClientOptions): Promise<boolean> {
  const query = queryCommands.find(({ name }) => name === request.name);
  const rpc = rpcCommands.find(({ name }) => name === request.name);
  if (query?.isBulk === true) checkOptions(query, request.options ?? {});
  const call = { clientOptions, positional: request.arguments ?? [], options: optionsOf(request), json: request.json === true };
  return await withClient(
    addresses?.join(','),
    async (client) => {
      if (query !== undefined) return await query.run({ ...call, client });
      if (rpc === undefined) throw new UsageError(`'${request.name}' is not a command that calls a gateway`);
      await printRpc(rpc, { ...call, client });
      return true;
    },
    clientOptions,
  );
}

function optionsOf({ options: given, json }: CommandRequest): CommandOptions {
  const options: NonNullable<CommandRequest['options']> = { ...given, json };
  return {
    text(name) {
      const value = options[name];
      return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;
    },
    list(name) {
      const value = options[name];
      return typeof value === 'object' ? value : [];
    },
    isSet: (name) => options[name] === true,
  };
}
