/**
 * Tracks which durable operations of a handler run side by side in `ctx.all` or `ctx.race`, and which waits for a message the handler may
 * have abandoned. The broker records each operation as an entry of the job's journal. An entry "settles" when its result is known.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { NewJournalEntry } from '@millrace/client';
import type { Opening } from './entries.ts';
import type { OperationPromise } from './operation-promise.ts';

/** One operand of `ctx.all` or `ctx.race`. */
export interface Branch {
  /** The same object for all operands. `race` is the name of a race in the journal. */
  readonly group: { readonly race?: string };
  /** The operand is a single operation rather than a function, so that operation's last entry decides a race. */
  readonly isPlain: boolean;
  /** Another operand has won its race, or has failed its `ctx.all`. The branch gets no further result. */
  isLost: boolean;
}

/** One call of `ctx.step`, `ctx.sleep`, `ctx.waitFor`, `ctx.receive` or `ctx.call`. */
export interface Operation {
  readonly promise: OperationPromise;
  /** How many settled entries the handler had been given when it made the call. */
  readonly beganAfter: number;
  /** The branches that the operation is inside, the outermost first. */
  branches: readonly Branch[];
  /** Set on an operation that the SDK adds to record that a function in a race has ended, which decides the race. */
  readonly isEnd?: boolean;
  /** The sleep, wait or call that is sent to the broker. Undefined for a step, which runs in the worker. */
  opening?: Opening;
  hasSettled?: boolean;
}

/** Carries the current branches across `await`. It is enabled on first use, so handlers without branches do not pay for it. */
const storage = new AsyncLocalStorage<{ readonly owner: object; readonly branches: readonly Branch[] }>();

/** The branches that the calling code is inside. `owner` identifies the call of the handler, so that those of another job do not count. */
export function currentBranches(owner: object): readonly Branch[] {
  const store = storage.getStore();
  return store?.owner === owner ? store.branches : [];
}

export function runAsBranch(owner: object, branches: readonly Branch[], code: () => unknown): Promise<unknown> {
  return storage.run({ owner, branches }, async () => code());
}

export const hasLost = ({ branches }: Pick<Operation, 'branches'>): boolean => branches.some(({ isLost }) => isLost);

export const hasLostRace = ({ branches }: Operation): boolean => branches.some(({ isLost, group }) => isLost && group.race !== undefined);

/**
 * The `race` field for an entry of this operation: the races around it, and whether the entry decides the innermost one. `isFinal` is false
 * for entries that do not end the operation, such as a failed try that will be retried.
 */
export function raceOf({ branches, isEnd }: Operation, isFinal: boolean): NewJournalEntry['race'] {
  const names = branches.flatMap(({ group }) => group.race ?? []);
  const last = branches.at(-1);
  return names.length === 0 ? undefined : { names, decides: isFinal && last?.group.race !== undefined && (last.isPlain || isEnd === true) };
}

function areInOneGroup(one: Operation, other: Operation): boolean {
  const at = one.branches.findIndex((branch, depth) => branch !== other.branches[depth]);
  return at >= 0 && one.branches[at]?.group === other.branches[at]?.group;
}

/** The messages that an operation can take. */
function messagesOf({ opening }: Operation): readonly string[] {
  if (opening?.kind !== 'wait') return [];
  return opening.names?.map((name) => `'${name}'`) ?? [`'${opening.messageName}' with the key '${opening.correlationKey}'`];
}

/**
 * Refuses a wait whose message an earlier, abandoned wait could take. The worker cannot tell `Promise.all` from `Promise.race`, after which
 * the losing wait stays open. So it suspects each wait that was pending beside another operation outside of `ctx.all` and `ctx.race`.
 */
export class PendingOperations {
  readonly #all = new Set<Operation>();
  readonly #waits = new Set<Operation>();
  /** The messages of the waits that may have been abandoned. */
  readonly #maybeAbandoned = new Set<string>();

  /** Throws for a wait or a restart that could miss a message. */
  add(operation: Operation): void {
    const isBeside = (other: Operation): boolean => !hasLost(other) && !areInOneGroup(operation, other);
    for (const wait of this.#waits) if (isBeside(wait)) this.#suspect(wait);
    const messages = messagesOf(operation);
    const isRestart = operation.opening?.kind === 'call' && operation.opening.restarts;
    const [missed] = isRestart ? this.#maybeAbandoned : messages.filter((message) => this.#maybeAbandoned.has(message));
    if (missed !== undefined)
      throw new Error(
        `The message ${missed} was awaited beside another operation, so an abandoned wait may take it. Use ctx.race or ctx.all for the two`,
      );
    if (messages.length > 0 && [...this.#all].some(isBeside)) this.#suspect(operation);
    else if (messages.length > 0) this.#waits.add(operation);
    this.#all.add(operation);
  }

  delete(operation: Operation): void {
    this.#all.delete(operation);
    this.#waits.delete(operation);
  }

  /**
   * Forgets the operations of lost branches. Those in `unwithdrawn` are still open at the broker, so they may yet take a message: they
   * belong to a failed `ctx.all`, or were sent before a change of the code put them into a race.
   */
  deleteLosers(unwithdrawn: readonly Operation[]): void {
    for (const operation of unwithdrawn) this.#suspect(operation);
    for (const operation of this.#all) if (hasLost(operation)) this.delete(operation);
  }

  #suspect(wait: Operation): void {
    this.#waits.delete(wait);
    for (const message of messagesOf(wait)) this.#maybeAbandoned.add(message);
  }
}
