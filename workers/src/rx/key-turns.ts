/**
 * The per-key FIFO queues of the RxJS operator `groupByKey`, which runs jobs with the same key one at a time. A job keeps its place until
 * it has ended and its handler has returned. So the queues hold only the worker's current jobs, and at most one overdue handler each.
 */

/** Calls `onReturn` when its handler has ended. */
type Attempt = (onReturn: () => void) => void;

/** The place of one job in the queue of its key. */
export interface Turn {
  readonly key: string;
  /** Attempts that wait. */
  readonly attempts: Attempt[];
  isRunning: boolean;
  hasLeft: boolean;
}

export class KeyTurns {
  readonly #queues = new Map<string, Set<Turn>>();

  join(key: string): Turn {
    const turn: Turn = { key, attempts: [], isRunning: false, hasLeft: false };
    this.#queues.set(key, (this.#queues.get(key) ?? new Set<Turn>()).add(turn));
    return turn;
  }

  /** Begins the attempt when the turn is the first of its key, and no handler of the key runs. */
  run(turn: Turn, attempt: Attempt): void {
    turn.attempts.push(attempt);
    this.#advance(turn);
  }

  /** The job has ended. Its key stays taken while its handler runs. */
  leave(turn: Turn): void {
    turn.hasLeft = true;
    this.#advance(turn);
  }

  #advance(changed: Turn): void {
    const queue = this.#queues.get(changed.key);
    if (changed.hasLeft && !changed.isRunning) queue?.delete(changed);
    const [first] = queue ?? [];
    if (first === undefined) return void this.#queues.delete(changed.key);
    const attempt = first.isRunning ? undefined : first.attempts.shift();
    if (attempt === undefined) return;
    first.isRunning = true;
    attempt(() => {
      first.isRunning = false;
      this.#advance(first);
    });
  }
}
