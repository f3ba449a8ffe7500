/** What a tool of the server is, and the parts that their definitions share. */
import type { CommandOutput } from '@millrace/broker/commands';
import { type Client, type ClientOptions, createClient } from '@millrace/client';
import type { ToolAnnotations } from '@modelcontextprotocol/server';

/** How a call reaches the gateway, with the credentials of its caller. */
export type Connection = Omit<ClientOptions, 'address'>;

export type Schema = Readonly<Record<string, unknown>>;

export interface Tool {
  readonly name: string;
  readonly title: string;
  readonly description: string;
  /** JSON Schema of the arguments. They are checked before `run`. */
  readonly schema: Schema;
  readonly annotations: ToolAnnotations;
  run(input: Readonly<Record<string, unknown>>, connection: Connection, signal: AbortSignal): Promise<CommandOutput>;
}

export const READS: ToolAnnotations = { readOnlyHint: true, destructiveHint: false, idempotentHint: true, openWorldHint: false };

/**
 * Annotations of a tool that changes something. `destructive`: it overwrites or ends something, or lets an instance go on, whose
 * tasks can do that. `openWorld`: tasks can run because of it, and they act outside the broker.
 */
export function writes(hints: {
  readonly destructive: boolean;
  readonly idempotent: boolean;
  readonly openWorld: boolean;
}): ToolAnnotations {
  return { readOnlyHint: false, destructiveHint: hints.destructive, idempotentHint: hints.idempotent, openWorldHint: hints.openWorld };
}

export function text(description: string): Schema {
  return { type: 'string', description };
}

/** Keys are strings, because JSON numbers lose their last digits. */
export function key(description: string): Schema {
  return { type: 'string', pattern: '^\\d+$', description };
}

export function object(properties: Readonly<Record<string, Schema>>, required: readonly string[] = []): Schema {
  return { type: 'object', properties, required, additionalProperties: false };
}

/** Calls `use` with a client, and closes it. */
export async function connected<T>(connection: Connection, use: (client: Client) => Promise<T>): Promise<T> {
  const client = createClient(connection);
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}
