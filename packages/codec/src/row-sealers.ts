/** Offers the codecs of a process to its outboxes, which have no client, so that no row holds a value that should be sealed. */
import { Session } from './session.ts';
import type { Settings } from './settings.ts';

/** By sealed name in lower case; null if several codecs seal it. `@millrace/outbox` reads it. */
const sealers = ((globalThis as Record<symbol, Map<string, ((variables: object) => Promise<object>) | null> | undefined>)[
  Symbol.for('millrace.codec.rowSealers')
] ??= new Map());

export function offerRowSealer(settings: Settings): void {
  // The relay offloads large values, because a sweep does not read the table.
  const inline = { ...settings, inlineBytesMax: Number.POSITIVE_INFINITY };
  const seal = (variables: object): Promise<object> => new Session(inline, []).encode(variables);
  for (const name of settings.sealedNames) sealers.set(name, sealers.has(name) ? null : seal);
}
