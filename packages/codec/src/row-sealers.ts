/**
 * Registers a codec's encryption function in a process-wide table. An outbox writes rows into the application's database without a client
 * or a codec. It looks the function up here, so that no row holds in plain text a value that should be encrypted ("sealed").
 */
import { Session } from './session.ts';
import type { Settings } from './settings.ts';

/** The function for each variable name to encrypt, in lower case; null if several codecs encrypt that name. `@millrace/outbox` reads it. */
const sealers = ((globalThis as Record<symbol, Map<string, ((variables: object) => Promise<object>) | null> | undefined>)[
  Symbol.for('millrace.codec.rowSealers')
] ??= new Map());

export function offerRowSealer(settings: Settings): void {
  // Large values stay in the row until the relay sends it: the object store's garbage collection does not see references in the table.
  const inline = { ...settings, inlineBytesMax: Number.POSITIVE_INFINITY };
  const seal = (variables: object): Promise<object> => new Session(inline, []).encode(variables);
  for (const name of settings.sealedNames) sealers.set(name, sealers.has(name) ? null : seal);
}
