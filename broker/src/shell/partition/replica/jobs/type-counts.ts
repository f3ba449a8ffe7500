/** Counts events by job type for a metric, where the state keeps no trace of them. An example is runs that have ended as failed. */
import { LabelSets, labelText } from '../../../platform/label-text.ts';

/** One for all partitions of a broker, so that no count falls when a replica moves away. */
export class TypeCounts {
  readonly #byType = new Map<string, number>();
  readonly #labels = new LabelSets();

  /** The number of metric labels is limited. Types beyond that limit are counted together under the empty name. */
  get byType(): ReadonlyMap<string, number> {
    return this.#byType;
  }

  add(type: string, tenantId: string): void {
    const text = labelText(type);
    const label = this.#labels.admit(text, tenantId) ? text : '';
    this.#byType.set(label, (this.#byType.get(label) ?? 0) + 1);
  }
}
