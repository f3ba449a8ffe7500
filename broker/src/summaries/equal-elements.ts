/** The mapping of a migration that needs no decision, for the web page and for `millrace migrate`. */

/** The elements of a process by their ids. */
type Typed = ReadonlyMap<string, { readonly type: string }>;

/** The ids that both processes have, for elements of the same type. Each of them is mapped to itself. */
export function equalElements(source: Typed, target: Typed): readonly string[] {
  return [...source].flatMap(([id, { type }]) => (target.get(id)?.type === type ? id : []));
}
