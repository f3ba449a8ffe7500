/** Records about the objects that the codec stores outside of the broker. See docs/reference/codec-format.md. */
import { int, list } from '../field.ts';
import { valueType } from '../value-type.ts';

/** So many hexadecimal digits of an id stand for its object. Two objects that share them are only kept longer. */
export const OBJECT_PREFIX_DIGITS = 12;

/** OBJECT_REFERENCE: a step has removed a reference to each of some objects from the state. `prefixes`: those of their ids, as numbers. */
export const objectReference = valueType({
  number: 218,
  level: 4,
  intents: { RELEASED: 0 },
  fields: { prefixes: list(int()) },
});
