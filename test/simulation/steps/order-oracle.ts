/** Runs the handler of an order as ordinary code in the world that its durable run has met, and compares their effects. */
import { type Call, type Calls, type OrderProgram, patchId, perform, scopesOf } from './order-program.ts';
import { mix } from './program.ts';

export interface Effect {
  readonly scope: string;
  readonly name: string;
  readonly key: string;
  readonly given: number;
  readonly hasUndo: boolean;
  undoKey?: string;
}

/** What was not up to the handler. A deed is the scope of a step with its name. */
export interface Facts {
  readonly effects: ReadonlyMap<string, Effect>;
  /** The failed tries of each deed. */
  readonly failures: ReadonlyMap<string, number>;
  readonly winners: ReadonlyMap<string, string>;
  /** The patches that every release knows, but that have answered false after a lost lease. */
  readonly doubtedPatches: readonly string[];
}

/** How a run has ended, as far as ordinary code must agree. One that was `cut short` may have stopped anywhere. */
export type Ending = { readonly result: unknown } | 'threw' | 'cut short';

const NEVER = new Promise<never>(() => {});

export const resultOfStep = (deed: string, given: number): number => mix(deed, given);

/** A step succeeds if its effect has happened, throws if it has only failed, and otherwise never ends. */
class OrdinaryRun {
  readonly #facts: Facts;
  readonly #applied: readonly string[];
  /** What each deed was given. */
  readonly #reached = new Map<string, number>();
  #end: Exclude<Ending, 'cut short'> | undefined;

  constructor(program: OrderProgram, facts: Facts, applied: readonly string[]) {
    this.#facts = facts;
    this.#applied = applied;
    perform({ kind: 'sequence', parts: program.parts }, 0, this.#callsIn('')).then(
      (value) => (this.#end = { result: { value } }),
      () => (this.#end = 'threw'),
    );
  }

  differences(ending: Ending): string[] {
    const differences = [...this.#facts.effects].flatMap(([deed, { given }]) => {
      if (!this.#reached.has(deed)) return `${deed} happens, but not in ordinary code`;
      return this.#reached.get(deed) === given ? [] : `${deed} happens at another point than in ordinary code`;
    });
    const [own, other] = [this.#end, ending].map((end) => JSON.stringify(end));
    if (ending === 'cut short' || own === other) return differences;
    const lacking = [...this.#reached.keys()].filter((deed) => !this.#facts.effects.has(deed));
    return [...differences, `the run ends with ${other}, but ordinary code ${own ? `with ${own}` : `goes on with ${lacking.join()}`}`];
  }

  #callsIn(scope: string): Calls {
    return {
      begin: async (operation, given) => {
        if (operation.kind === 'sleep') return undefined;
        if (operation.kind === 'receive') return { name: operation.name, data: { to: operation.name } };
        if (operation.kind === 'step') return this.#step(scope + operation.name, given);
        const children = scopesOf(operation).map((inner) => this.#child(operation, inner, given));
        return operation.kind === 'call' ? children[0] : Promise.allSettled(children);
      },
      all: (branches) => Promise.all(branches.map((branch) => branch())),
      race: async (name, operands) => {
        const running = Object.values(operands).map((one) => (typeof one === 'function' ? one() : one));
        const winner = this.#facts.winners.get(name);
        const failure = Promise.race(running.map((one) => one.then(() => NEVER)));
        if (winner === undefined) return failure;
        failure.catch(() => {});
        return { winner, value: await running[Number(winner)] };
      },
      patched: (patch) =>
        (patch.oldStage > 0 && !this.#facts.doubtedPatches.includes(patchId(patch))) || this.#applied.includes(patchId(patch)),
    };
  }

  async #step(deed: string, given: number): Promise<number> {
    this.#reached.set(deed, given);
    if (this.#facts.effects.has(deed)) return resultOfStep(deed, given);
    if (this.#facts.failures.has(deed)) throw new Error(`${deed} has failed`);
    return NEVER;
  }

  async #child({ child }: Call, scope: string, given: number): Promise<object> {
    const value = await perform(child, given, this.#callsIn(scope));
    const isUndone = [...this.#facts.effects.values()].some((effect) => effect.scope === scope && effect.undoKey !== undefined);
    return isUndone ? NEVER : { value };
  }
}

/**
 * Says how a run differs from the nearest ordinary one, in which each new patch has one answer. Empty if it does not.
 * `idle` resolves when no promise is left to settle.
 */
export async function differencesOf(program: OrderProgram, facts: Facts, ending: Ending, idle: () => Promise<void>): Promise<string[]> {
  const added = new Set([...program.patches.filter(({ oldStage }) => oldStage === 0).map(patchId), ...facts.doubtedPatches]);
  const choices = [...added].reduce<string[][]>((all, id) => all.flatMap((applied) => [applied, [...applied, id]]), [[]]);
  const runs = choices.map((applied) => new OrdinaryRun(program, facts, applied));
  await idle();
  return runs.map((run) => run.differences(ending)).reduce((best, one) => (one.length < best.length ? one : best));
}
