/** The names that only journals without an edition have. */
import { type Identity, sequelOf } from '../names.ts';

/** The opposite of `entryName`. */
export function splitName(name: string): { readonly base: string; readonly key?: string } {
  const at = name.endsWith(']') ? name.indexOf('[') : -1;
  return at < 0 ? { base: name } : { base: name.slice(0, at), key: name.slice(at + 1, -1) };
}

/** Says that the failure at this position of the journal has ended an attempt. As a step, it would renew the job's attempts. */
export function rerunMarkOf(position: number): Identity & { readonly kind: 'sleep' } {
  return { kind: 'sleep', name: 'millrace:rerun', occurrence: position + 1 };
}

/** The entry that takes the place of such a failure. The next occurrence of its own name may belong to the next round. */
export function rerunOf(name: string, position: number): Identity {
  return sequelOf(name, 'rerun', position);
}
