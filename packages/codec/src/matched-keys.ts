/**
 * Keeps encrypted ("sealed") values out of identifiers such as ids, correlation keys and tags, here called "keys". The broker must compare
 * these, so they are sent in plain text, and would leak the value. See "Keys" in docs/reference/codec-format.md.
 */
import { CodecError } from './errors.ts';
import { isMembers } from './pack.ts';
import { KEY_VALUE_LENGTH_MAX, type Secrets } from './secrets.ts';
import type { Subjects } from './subjects.ts';
import { warnOnce } from './warning.ts';

/** A string or number that is to be encrypted, and the name of the member that causes its encryption. */
export type SealedValue = readonly [value: string, name: string];

/** Lists the values to be encrypted in a JSON copy of variables. `sealedName` is the nearest enclosing member that is encrypted. */
export function sealedValuesIn(packed: unknown, subjects: Subjects, sealedName?: string): readonly SealedValue[] {
  if (Array.isArray(packed)) return packed.flatMap((item) => sealedValuesIn(item, subjects, sealedName));
  if (isMembers(packed))
    return Object.entries(packed).flatMap(([name, part]) => sealedValuesIn(part, subjects, subjects.isSealed(name) ? name : sealedName));
  if (sealedName === undefined || !(typeof packed === 'string' || typeof packed === 'number' || typeof packed === 'bigint')) return [];
  return `${packed}`.length > KEY_VALUE_LENGTH_MAX ? [] : [[`${packed}`, sealedName]];
}

/** Throws if `refuses` is set and a key certainly contains a sealed value. Warns of any other match. `place` names the keys in messages. */
export function checkKeys(
  keys: readonly string[],
  secrets: Secrets,
  refuses: boolean,
  place = 'an id, key, tag, code or message name',
): void {
  const remedy = 'Use an id that is no secret, such as the subject';
  for (const key of keys) {
    const name = secrets.nameIn(key);
    if (name !== undefined && refuses)
      throw new CodecError('malformed', `Expected no sealed value in ${place}, which stays plain, but found that of '${name}'. ${remedy}`);
    if (name !== undefined || secrets.areIn(key))
      warnOnce('MILLRACE_CODEC_PLAIN_NAME', `The broker stores ${place} in plain, and it seems to have a sealed value. ${remedy}`);
  }
}
