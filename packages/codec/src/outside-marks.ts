/**
 * Protects offloaded values that only an outbox row or a dead letter refers to. The codec's garbage collection (`sweep`) asks the cluster
 * which objects are in use, and would miss these. So this writes a marker ("mark") into the object store, after which `sweep` requires the
 * list of such references. See "Marks" in docs/reference/codec-format.md.
 */
import { stringifyJson } from '@millrace/client/internal';
import type { ObjectStore } from './stores.ts';
import { warnOfFailedMark } from './warning.ts';

/** The names of these marks. They are stored among the marks that identify the clusters which use the store. */
export const OUTSIDE_MARKS = ['outbox-rows', 'dead-letters'] as const;
type OutsideMark = (typeof OUTSIDE_MARKS)[number];

/** How many of the objects that `encode` has most recently returned are remembered for the outboxes. */
const OBJECTS_MAX = 10_000;
const REFERENCE = /"object":"([0-9a-f]{32})"/g;

/** For each such object's id, oldest first: the function that marks its store. It is global, because an outbox has no codec to ask. */
const outboxMarkers = ((globalThis as Record<symbol, Map<string, () => Promise<void>> | undefined>)[
  Symbol.for('millrace.codec.outboxMarkers')
] ??= new Map());

export class OutsideMarks {
  readonly #store: ObjectStore | undefined;
  readonly #marked = new Set<OutsideMark>();
  readonly #markRows = (): Promise<void> => this.#mark('outbox-rows');

  constructor(store: ObjectStore | undefined) {
    this.#store = store;
  }

  /** Lets an outbox of this process mark the store, should it get these variables. */
  offerToOutboxes(encoded: object): object {
    for (const id of this.#idsIn(encoded)) {
      outboxMarkers.set(id, this.#markRows);
      if (outboxMarkers.size > OBJECTS_MAX) outboxMarkers.delete(outboxMarkers.keys().next().value);
    }
    return encoded;
  }

  async markDeadLetter(encoded: object): Promise<void> {
    if (this.#idsIn(encoded).length > 0) await this.#mark('dead-letters');
  }

  #idsIn(encoded: object): readonly string[] {
    const text = (this.#store && stringifyJson(encoded)) ?? '';
    // The id is copied, because a substring would keep the entire JSON text in memory.
    return Array.from(text.matchAll(REFERENCE), ([, id = '']) => Buffer.from(id, 'hex').toString('hex'));
  }

  async #mark(mark: OutsideMark): Promise<void> {
    if (this.#marked.has(mark)) return;
    try {
      if (this.#store?.clusterMarks === undefined) return warnOfFailedMark('it has no clusterMarks');
      await this.#store.clusterMarks.add(mark);
      this.#marked.add(mark);
    } catch (error) {
      warnOfFailedMark(error);
    }
  }
}
