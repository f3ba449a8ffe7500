/** Splits a list into groups that each fit into one call. */

/**
 * Returns groups in order, none of them empty. An item that is longer than `lengthMax` gets a group to itself. Two items for which
 * `areApart` is true never share a group.
 *
 * @internal
 */
export function* groupsOf<T>(
  items: readonly T[],
  limits: { readonly itemsMax: number; readonly lengthMax: number },
  lengthOf: (item: T) => number,
  areApart?: (a: T, b: T) => boolean,
): Generator<T[]> {
  let group: T[] = [];
  let length = 0;
  for (const item of items) {
    const isFull = group.length === limits.itemsMax || (group.length > 0 && length + lengthOf(item) > limits.lengthMax);
    if (isFull || (areApart && group.some((other) => areApart(item, other)))) {
      yield group;
      [group, length] = [[], 0];
    }
    group.push(item);
    length += lengthOf(item);
  }
  if (group.length > 0) yield group;
}
