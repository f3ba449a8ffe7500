/** Computes the default mapping for migrating instances between two versions of a process, for the web page and for `millrace migrate`. */

/** What decides whether two elements with one id are the same. */
export interface Comparable {
  readonly type: string;
  /** The message or signal that it waits for. `name` is a text, or an expression with its `=`. */
  readonly awaited?: { readonly kind: 'message' | 'signal'; readonly name: string } | undefined;
}

/**
 * The ids that both processes have for elements of the same type. Each is mapped to itself. An event that now waits for another message or
 * signal is left out, because a mapped event would keep its old subscription, whereas an unmapped one subscribes anew.
 */
export function equalElements(source: ReadonlyMap<string, Comparable>, target: ReadonlyMap<string, Comparable>): readonly string[] {
  return [...source].flatMap(([id, { type, awaited }]) => {
    const other = target.get(id);
    return other?.type === type && other.awaited?.kind === awaited?.kind && other.awaited?.name === awaited?.name ? id : [];
  });
}
