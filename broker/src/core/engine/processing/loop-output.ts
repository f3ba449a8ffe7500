/** Finds the variable in which a child of a multi-instance loop keeps its output. */
import type { MultiInstance } from '../../model/executable.ts';

/** The name that the output element declares as local to each child; undefined if it is no plain path. */
export function localOutputOf({ inputElement, outputElement }: MultiInstance): string | undefined {
  const name = outputElement === undefined ? undefined : /^\s*([a-zA-Z_]\w*)(\.\w+)*\s*$/.exec(outputElement.text)?.[1];
  // If input and output element have the same name, that variable holds the child's item, and must not be reset.
  return name === inputElement ? undefined : name;
}
