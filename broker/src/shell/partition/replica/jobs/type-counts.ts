/** Counts by job type what leaves no trace in the state that a metric could show, such as runs that have ended as failed. */
import { LabelSets, labelText } from '../../../platform/label-text.ts';

/** One for all partitions of a broker, so that no count falls when a replica moves away. */
export class TypeCounts {
  readonly #byType = new Map<string, number>();
  readonly #labels = new LabelSets();

  /** The types beyond the limit of labels share the empty one. */
  get byType(): ReadonlyMap<string, number> {
    return this.#byType;
  }

  add(type: string, tenantId: string): void {
    const text = labelText(type);
    const label = this.#labels.admit(text, tenantId) ? text : '';
    this.#byType.set(label, (this.#byType.get(label) ?? 0) + 1);
  }
}
