/** Knows which operations of a handler are side by side in `ctx.all` or `ctx.race`, and which waits may have been abandoned. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { NewJournalEntry } from '@millrace/client';
import type { Opening } from './entries.ts';
import type { Use } from './use.ts';

/** One operand of `ctx.all` or `ctx.race`. */
export interface Branch {
  /** The same object for all operands. `race` is the name of a race in the journal. */
  readonly group: { readonly race?: string };
  /** The operand is one operation, and no function. */
  readonly isPlain: boolean;
  /** It stands still: another operand has won its race, or has failed its `ctx.all`. */
  isLost: boolean;
}

/** One call of `ctx.step`, `ctx.sleep`, `ctx.waitFor`, `ctx.receive` or `ctx.call`. */
export interface Operation {
  readonly use: Use;
  /** How many settled entries the handler had been given when it made the call. */
  readonly beganAfter: number;
  /** The outermost first. */
  branches: readonly Branch[];
  /** It stands for the end of a function in a race. */
  readonly isEnd?: boolean;
  /** Undefined for a step. */
  opening?: Opening;
  hasSettled?: boolean;
}

/** A process whose handlers have no branches never turns the storage on. */
const storage = new AsyncLocalStorage<{ readonly owner: object; readonly branches: readonly Branch[] }>();

/** The branches of this execution that the calling code is in. */
export function currentBranches(owner: object): readonly Branch[] {
  const store = storage.getStore();
  return store?.owner === owner ? store.branches : [];
}

export function runAsBranch(owner: object, branches: readonly Branch[], code: () => unknown): Promise<unknown> {
  return storage.run({ owner, branches }, async () => code());
}

export const hasLost = ({ branches }: Pick<Operation, 'branches'>): boolean => branches.some(({ isLost }) => isLost);

export const hasLostRace = ({ branches }: Operation): boolean => branches.some(({ isLost, group }) => isLost && group.race !== undefined);

/** The races of one of an operation's entries. `isFinal`: the operation ends with this entry. */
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

/** `Promise.all` and `Promise.race` look alike. After a race, the wait that has lost would take a message that nobody reads. */
export class PendingOperations {
  readonly #all = new Set<Operation>();
  readonly #waits = new Set<Operation>();
  /** The messages that were awaited beside another operation, outside a group. */
  readonly #doubtful = new Set<string>();

  /** Throws for a wait or a restart that could miss a message. */
  add(operation: Operation): void {
    const isBeside = (other: Operation): boolean => !hasLost(other) && !areInOneGroup(operation, other);
    for (const wait of this.#waits) if (isBeside(wait)) this.#doubt(wait);
    const messages = messagesOf(operation);
    const isRestart = operation.opening?.kind === 'call' && operation.opening.restarts;
    const [missed] = isRestart ? this.#doubtful : messages.filter((message) => this.#doubtful.has(message));
    if (missed !== undefined)
      throw new Error(
        `The message ${missed} was awaited beside another operation, so an abandoned wait may take it. Use ctx.race or ctx.all for the two`,
      );
    if (messages.length > 0 && [...this.#all].some(isBeside)) this.#doubt(operation);
    else if (messages.length > 0) this.#waits.add(operation);
    this.#all.add(operation);
  }

  delete(operation: Operation): void {
    this.#all.delete(operation);
    this.#waits.delete(operation);
  }

  /** `unwithdrawn` may still take a message: they had begun before the code put them into a race, or are of a `ctx.all`. */
  deleteLosers(unwithdrawn: readonly Operation[]): void {
    for (const operation of unwithdrawn) this.#doubt(operation);
    for (const operation of this.#all) if (hasLost(operation)) this.delete(operation);
  }

  #doubt(wait: Operation): void {
    this.#waits.delete(wait);
    for (const message of messagesOf(wait)) this.#doubtful.add(message);
  }
}
