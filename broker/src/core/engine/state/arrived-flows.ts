/** An index of taken flows by their target, so that a wide join does not search all flows at each arrival. */

/** The part of a taken flow that is indexed. */
interface Flow {
  readonly targetId: string;
  readonly flowId: string;
}

const NONE: ReadonlySet<string> = new Set();

/**
 * Indexes the list that it was asked about last. The next list mostly differs by one flow, and only the difference is
 * indexed. Answers depend on the given list alone.
 */
export class ArrivedFlows {
  #flows: readonly Flow[] = [];
  readonly #byTarget = new Map<string, Set<string>>();

  /** Ids of the flows that lead to a target. The set is valid until the next call. */
  at(flows: readonly Flow[], targetId: string): ReadonlySet<string> {
    if (flows !== this.#flows) this.#follow(flows);
    return this.#byTarget.get(targetId) ?? NONE;
  }

  #follow(flows: readonly Flow[]): void {
    const before = this.#flows;
    let [start, endBefore, end] = [0, before.length, flows.length];
    while (start < endBefore && start < end && before[start] === flows[start]) start++;
    for (; start < endBefore && start < end && before[endBefore - 1] === flows[end - 1]; end--) endBefore--;
    for (const { targetId, flowId } of before.slice(start, endBefore)) {
      const ids = this.#byTarget.get(targetId);
      ids?.delete(flowId);
      if (ids?.size === 0) this.#byTarget.delete(targetId);
    }
    for (const { targetId, flowId } of flows.slice(start, end))
      this.#byTarget.set(targetId, (this.#byTarget.get(targetId) ?? new Set<string>()).add(flowId));
    this.#flows = flows;
  }
}
