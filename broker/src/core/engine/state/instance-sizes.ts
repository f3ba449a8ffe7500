/** Tracks how large each process instance is, with the instances that it has called, so that the limits of size can be enforced. */
import type { ElementInstances, RunExpansion } from './element-instances.ts';
import { entryBytes, type Journals } from './journals.ts';
import { PagedMap } from './paged-map.ts';
import { Table } from './table.ts';
import { tokensOf } from './taken-flows.ts';
import type { UndoLog } from './undo-log.ts';
import type { Variables } from './variables.ts';

/** The size of a process instance. */
export interface InstanceSize {
  /** Active element instances, and tokens on sequence flows. */
  readonly elements: number;
  /** UTF-16 units of the names and JSON values of its variables, and the bytes of its journals. */
  readonly bytes: number;
}

/** A called instance with its size when that was last noted. */
interface CalledInstanceRow extends InstanceSize {
  /** The instance at the top of its chain of calls. */
  readonly rootKey: number;
}

const EMPTY: InstanceSize = { elements: 0, bytes: 0 };
/** Smaller changes of a called instance are not noted, so that most of its steps write no row. */
const NOTED_CHANGE_MIN: InstanceSize = { elements: 4, bytes: 4_096 };

/** Sums by key. An entry exists only while it is not empty. */
class Sums {
  readonly #sums = new PagedMap<number, { elements: number; bytes: number }>();

  get(key: number): InstanceSize {
    return this.#sums.get(key) ?? EMPTY;
  }

  add(key: number, elements: number, bytes: number): void {
    const sum = this.#sums.get(key);
    if (sum === undefined) {
      if (elements !== 0 || bytes !== 0) this.#sums.set(key, { elements, bytes });
      return;
    }
    sum.elements += elements;
    sum.bytes += bytes;
    if (sum.elements === 0 && sum.bytes === 0) this.#sums.delete(key);
  }
}

/**
 * The size of an instance in memory is derived from its rows. A called instance may be paged out while its caller goes on,
 * and what is in memory must never decide a step. So called instances also have a stored row with their size.
 */
export class InstanceSizes {
  readonly called: Table<number, CalledInstanceRow>;
  readonly #own = new Sums();
  readonly #calledByRoot = new Sums();
  readonly #plainRuns: RunExpansion;

  constructor(undoLog: UndoLog, elements: ElementInstances, variables: Variables, journals: Journals, plainRuns: RunExpansion) {
    this.#plainRuns = plainRuns;
    this.called = new Table('called-instances', undoLog);
    this.called.watch((_key, before, after) => {
      if (before !== undefined) this.#calledByRoot.add(before.rootKey, -before.elements, -before.bytes);
      if (after !== undefined) this.#calledByRoot.add(after.rootKey, after.elements, after.bytes);
    });
    // Variables and flows count while their scope is there, whichever of them comes or goes first.
    elements.table.watch((key, before, after) => {
      const row = after ?? before;
      if (row === undefined || (before !== undefined && after !== undefined)) return;
      const count = 1 + tokensOf(elements.flows.get(key));
      const bytes = variables.bytesOf(key);
      // `-bytes` may be -0, which is no small integer: V8 would keep each sum on the heap.
      if (after === undefined) this.#own.add(row.processInstanceKey, -count, 0 - bytes);
      else this.#own.add(row.processInstanceKey, count, bytes);
    });
    const addToScope = (scopeKey: number, tokens: number, bytes: number): void => {
      const scope = elements.table.get(scopeKey);
      if (scope !== undefined) this.#own.add(scope.processInstanceKey, tokens, bytes);
    };
    elements.flows.watch((scopeKey, before, after) => addToScope(scopeKey, tokensOf(after) - tokensOf(before), 0));
    variables.watchBytes((scopeKey, bytes) => addToScope(scopeKey, 0, bytes));
    journals.entries.watch((_key, before, after) => {
      if (journals.paged.isMoving) return;
      if (before !== undefined) this.#own.add(before.value.processInstanceKey, 0, -entryBytes(before.value));
      if (after !== undefined) this.#own.add(after.value.processInstanceKey, 0, entryBytes(after.value));
    });
  }

  /** The size of an instance in memory, and of all called instances below the same root. */
  of(instanceKey: number): InstanceSize {
    this.#plainRuns.expand(instanceKey);
    const own = this.#own.get(instanceKey);
    if (this.called.size === 0) return own;
    const noted = this.called.get(instanceKey);
    const called = this.#calledByRoot.get(noted?.rootKey ?? instanceKey);
    if (noted === undefined && called === EMPTY) return own;
    const { elements, bytes } = noted ?? EMPTY;
    return { elements: own.elements + called.elements - elements, bytes: own.bytes + called.bytes - bytes };
  }

  /** The instance whose size a call of this one adds to. */
  rootOf(instanceKey: number): number {
    return this.called.get(instanceKey)?.rootKey ?? instanceKey;
  }

  addCalled(instanceKey: number, rootKey: number): void {
    const { elements, bytes } = this.#own.get(instanceKey);
    this.called.put(instanceKey, { rootKey, elements, bytes });
  }

  /** Notes the size of a called instance if it has changed much. Does nothing for other instances. */
  note(instanceKey: number): void {
    const noted = this.called.get(instanceKey);
    if (noted === undefined) return;
    const own = this.#own.get(instanceKey);
    if (differsMuch(own.elements, noted.elements, NOTED_CHANGE_MIN.elements) || differsMuch(own.bytes, noted.bytes, NOTED_CHANGE_MIN.bytes))
      this.addCalled(instanceKey, noted.rootKey);
  }

  ended(instanceKey: number): void {
    this.called.delete(instanceKey);
  }
}

function differsMuch(now: number, noted: number, changeMin: number): boolean {
  return Math.abs(now - noted) > changeMin + noted / 8;
}
