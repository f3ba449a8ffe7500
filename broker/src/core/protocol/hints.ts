/**
 * Clears the hints of a command. A hint is an optional field that the command also works without (`hintSince` in `field.ts`). During a
 * rolling upgrade, the receiver's feature level may not allow such a field yet. Clearing it keeps the command from being rejected.
 */
import type { Field } from './field.ts';
import type { AnyCommand } from './record.ts';
import { valueTypes } from './value-types.ts';

type Clear = (value: unknown) => unknown;

const CLEARS = new Map(Object.entries(valueTypes).map(([name, { codec }]) => [name, clearOf(codec as Field<unknown>)]));

/** Returns the command with all hints reset. Its other fields may still need a higher feature level. */
export function withoutHints(command: AnyCommand): AnyCommand {
  const clear = CLEARS.get(command.valueType);
  return clear === undefined ? command : ({ ...command, value: clear(command.value) } as AnyCommand);
}

/** Returns the function that clears the hints within a value of this field; undefined if the field contains no hint. */
function clearOf({ isHint, initial, item, fields = {} }: Field<unknown>): Clear | undefined {
  if (isHint) return () => initial;
  const ofItem = item && Array.isArray(initial) ? clearOf(item) : undefined;
  if (ofItem !== undefined) return (items) => (items as readonly unknown[]).map(ofItem);
  const parts = Object.entries(fields).flatMap(([name, field]) => {
    const clear = clearOf(field);
    return clear === undefined ? [] : [{ name, clear }];
  });
  if (parts.length === 0) return undefined;
  return (value) => {
    const copy = { ...(value as Record<string, unknown>) };
    for (const { name, clear } of parts) copy[name] = clear(copy[name]);
    return copy;
  };
}
