/** Gives each instance of a {@link ClosedLoop} an id of its own, which its variables carry to its last job. */
import type { ClosedLoop } from '../load/closed-loop.ts';

export class OpenInstances {
  readonly #loop: ClosedLoop;
  readonly #slots = new Map<number, number>();
  #lastId = 0;

  constructor(loop: ClosedLoop) {
    this.#loop = loop;
  }

  /** Creates an instance for a slot. If that fails, the loop counts an error and goes on. */
  start(slot: number, create: (id: number) => Promise<unknown>): void {
    const id = ++this.#lastId;
    this.#slots.set(id, slot);
    create(id).then(
      () => this.#loop.created(slot, true),
      (error: unknown) => {
        console.error(`A creation failed: ${String(error)}`);
        if (this.#slots.delete(id)) this.#loop.ended(slot, false);
        // Creations that fail at once must not keep timers from running.
        setImmediate(() => this.#loop.created(slot, false));
      },
    );
  }

  /** The handler of the last job calls it. A job that comes twice counts once. */
  finish(id: number): void {
    const slot = this.#slots.get(id);
    if (slot === undefined) return;
    this.#slots.delete(id);
    this.#loop.job(slot);
    this.#loop.ended(slot, true);
  }
}
