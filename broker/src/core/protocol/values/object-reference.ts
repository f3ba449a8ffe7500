/**
 * Declares the record that helps to clean up externally stored payloads. An SDK's payload codec can put a large value into an object store,
 * and leave only a reference with the object's id in the variables. The broker records when it drops such a reference, because the object
 * must outlive the backups that still have it. See docs/reference/codec-format.md.
 */
import { int, list } from '../field.ts';
import { valueType } from '../value-type.ts';

/**
 * An object is identified by so many leading hexadecimal digits of its id. If two objects share them, they are only kept longer than
 * needed.
 */
export const OBJECT_PREFIX_DIGITS = 12;

/**
 * OBJECT_REFERENCE: a command has removed references to objects from the state. `prefixes`: the leading digits of their ids, as numbers.
 */
export const objectReference = valueType({
  number: 218,
  level: 4,
  intents: { RELEASED: 0 },
  fields: { prefixes: list(int()) },
});
