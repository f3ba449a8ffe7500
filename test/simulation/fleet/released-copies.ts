/** The copies that the target of a move has made, although the source has let the instance run on. What they do counts for no call. */
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import type { AnyRecord, RecordOf } from '../../../broker/src/core/protocol/record.ts';
import { callOf } from './transit-log.ts';

export interface Copy {
  readonly key: bigint;
  /** When its source has thawed the instance. */
  readonly releasedMs: number;
  endedMs?: number;
  /** The calls whose messages it has taken. */
  readonly taken: string[];
  /** The names of the variables that were set in it. */
  readonly variables: string[];
  /** The jobs of the original whose outcome it has taken, by their keys at the source. */
  readonly completedJobs: bigint[];
}

export class ReleasedCopies {
  readonly all: Copy[] = [];
  /** By the key of a move. */
  readonly #thawedMs = new Map<bigint, number>();
  /** By the keys of a copy, of the instances that it has called, and of their jobs. */
  readonly #parts = new Map<bigint, Copy>();
  /** By the same keys: those at the source of the first released move. */
  readonly #origins = new Map<bigint, bigint>();

  /** Must get each record before {@link absorbs} gets any that was read with it. */
  preview({ valueType, intent, value, timestampMs }: AnyRecord): void {
    if (valueType === 'INSTANCE_MOVE' && intent === 'REFUSED') this.#thawedMs.set(value.moveKey, timestampMs);
  }

  /** Whether a record is about such a copy, so that no other check must see it. */
  absorbs(partition: number, record: AnyRecord): boolean {
    if (record.valueType === 'INSTANCE_MOVE') return record.intent === 'ARRIVED' && this.#arrives(partition, record);
    if (this.#parts.size === 0 || !('processInstanceKey' in record.value) || record.valueType === 'MESSAGE_SUBSCRIPTION') return false;
    const partOf = (key: number | bigint): Copy | undefined => (key < 0 ? undefined : this.#parts.get(wireKey(partition, Number(key))));
    const { processInstanceKey } = record.value;
    const callerKey = record.valueType === 'PROCESS_INSTANCE' ? record.value.parentProcessInstanceKey : -1;
    const copy = partOf(processInstanceKey) ?? partOf(callerKey);
    if (copy === undefined) return false;
    this.#parts.set(wireKey(partition, Number(processInstanceKey)), copy);
    if (record.valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && record.intent === 'CORRELATED')
      copy.taken.push(callOf(record.value.variables));
    if (record.valueType === 'VARIABLE') copy.variables.push(record.value.name);
    const origin = this.#origins.get(wireKey(partition, Math.max(0, record.key)));
    if (record.valueType === 'JOB' && record.intent === 'COMPLETED' && origin !== undefined) copy.completedJobs.push(origin);
    const isEnd = record.intent === 'ELEMENT_COMPLETED' || record.intent === 'ELEMENT_TERMINATED';
    if (isEnd && record.key === processInstanceKey && callerKey < 0) copy.endedMs = record.timestampMs;
    return true;
  }

  /** A copy that moves on stays one, and its move is checked as any other. */
  #arrives(partition: number, { value }: RecordOf<'INSTANCE_MOVE'>): boolean {
    const releasedMs = this.#thawedMs.get(value.moveKey);
    const fresh =
      releasedMs === undefined
        ? undefined
        : { key: wireKey(partition, value.processInstanceKey), releasedMs, taken: [], variables: [], completedJobs: [] };
    const copy = fresh ?? value.keys.map(({ otherKey }) => this.#parts.get(otherKey)).find((one) => one !== undefined);
    if (fresh !== undefined) this.all.push(fresh);
    if (copy !== undefined) for (const { key } of value.keys) this.#parts.set(wireKey(partition, key), copy);
    for (const { key, otherKey } of value.keys) {
      const origin = this.#origins.get(otherKey) ?? (fresh && otherKey);
      if (origin !== undefined) this.#origins.set(wireKey(partition, key), origin);
    }
    return fresh !== undefined;
  }
}
