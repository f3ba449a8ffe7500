/**
 * Encodes the variables of an outbox row with the client's payload codec, and caches the result. Otherwise each try to send the row would
 * upload its large values to the object store again.
 */
import { createHash } from 'node:crypto';
import type { Client } from '@millrace/client';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { withBinaryValues } from './binary-values.ts';
import type { Row } from './table.ts';

const ROWS_MAX = 1_000;
/**
 * How long a result is cached. The cluster has no reference to the uploads of an unsent row, so garbage collection may delete older ones.
 */
const KEEP_MS_MAX = 600_000;
/** Most characters of encoded variables that are kept. */
const LENGTH_MAX = 65_536;

export class RowVariables {
  readonly #client: Client;
  /** Oldest first. */
  readonly #kept = new Map<string, { readonly variables: object; readonly untilMs: number }>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** A client with the codec sends the result as it is. */
  async of(row: Row, tenantId: string | undefined): Promise<object> {
    const { codec } = this.#client;
    if (codec === undefined) return parseJson(row.variables) as object;
    for (const [key, { untilMs }] of this.#kept) if (untilMs <= Date.now() || this.#kept.size > ROWS_MAX) this.#kept.delete(key);
    // The cache key includes the variables, because an operator may correct a failed row in the table.
    const key = createHash('sha256').update(row.id).update(row.variables).digest('base64');
    const known = this.#kept.get(key);
    if (known !== undefined) return known.variables;
    const variables = await codec.openJob([], tenantId, this.#client).encode(withBinaryValues(parseJson(row.variables) as object));
    const text = stringifyJson(variables) ?? '';
    if (text.length <= LENGTH_MAX && text.includes('"sha256":')) this.#kept.set(key, { variables, untilMs: Date.now() + KEEP_MS_MAX });
    return variables;
  }
}
