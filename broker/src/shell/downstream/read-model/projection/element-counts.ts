/**
 * Counts how many instances passed each element, and how long they took there. The counts of a
 * definition stay when its instances are deleted.
 */
import type { Dialect } from '../dialect.ts';
import { change, type SqlValue, type Statements } from '../statements.ts';

/** An element of a definition. */
export interface ElementPlace {
  readonly definition: number;
  readonly element: string;
}

/** What one transaction adds to the counts of an element. */
export interface Count extends ElementPlace {
  activated: number;
  completed: number;
  canceled: number;
  completedMs: number;
  lastCompleted: number | null;
}

const ROW = '(?,?,?,?,?,?,?)';

function additionOf(rows: number): string {
  return `INSERT INTO element_count (definition, element, activated, completed, canceled, completed_ms, last_completed)
  VALUES ${ROW}${`,${ROW}`.repeat(rows - 1)} ON CONFLICT (definition, element) DO UPDATE SET
  activated = element_count.activated + excluded.activated, completed = element_count.completed + excluded.completed,
  canceled = element_count.canceled + excluded.canceled, completed_ms = element_count.completed_ms + excluded.completed_ms,
  last_completed = coalesce(excluded.last_completed, element_count.last_completed)`;
}

/** What is to be added to the counts at the end of the transaction. */
export class ElementCounts {
  #counts = new Map<number, Map<string, Count>>();

  /** Returns the numbers of an element, to add to them. */
  of({ definition, element }: ElementPlace): Count {
    let elements = this.#counts.get(definition);
    if (elements === undefined) this.#counts.set(definition, (elements = new Map()));
    let count = elements.get(element);
    if (count === undefined) {
      count = { definition, element, activated: 0, completed: 0, canceled: 0, completedMs: 0, lastCompleted: null };
      elements.set(element, count);
    }
    return count;
  }

  /** An active element instance became one of another element. */
  migrated(from: ElementPlace, to: ElementPlace): void {
    this.of(from).activated--;
    this.of(to).activated++;
  }

  *write(dialect: Dialect): Statements<void> {
    const counts = [...this.#counts.values()].flatMap((elements) => [...elements.values()]);
    for (const piece of dialect.pieces(counts)) {
      const parameters: SqlValue[] = [];
      for (const { definition, element, activated, completed, canceled, completedMs, lastCompleted } of piece)
        parameters.push(definition, element, activated, completed, canceled, completedMs, lastCompleted);
      yield change(additionOf(piece.length), parameters);
    }
    this.clear();
  }

  clear(): void {
    this.#counts = new Map();
  }
}
