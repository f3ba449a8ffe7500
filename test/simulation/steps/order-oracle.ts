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

/** What was not up to the handler. An effect id is the scope of a step with its name. */
export interface Facts {
  readonly effects: ReadonlyMap<string, Effect>;
  /** The failed tries of each effect. */
  readonly failures: ReadonlyMap<string, number>;
  readonly winners: ReadonlyMap<string, string>;
}

/** How a run has ended, as far as ordinary code must agree. One that was `cut short` may have stopped anywhere. */
export type Ending = { readonly result: unknown } | 'threw' | 'cut short';

/** A shared one would keep all runs in memory. */
const never = (): Promise<never> => new Promise(() => {});

export const resultOfStep = (effectId: string, given: number): number => mix(effectId, given);

/** A step succeeds if its effect has happened, throws if it has only failed, and otherwise never ends. */
export class OrdinaryRun {
  readonly #facts: Facts;
  readonly #applied: readonly string[];
  /** What each effect was given. */
  readonly #reached = new Map<string, number>();
  #end: Exclude<Ending, 'cut short'> | undefined;

  /** `applied` are the ids of the patches that answer true. */
  constructor(program: OrderProgram, facts: Facts, applied: readonly string[]) {
    this.#facts = facts;
    this.#applied = applied;
    perform({ kind: 'sequence', parts: program.parts }, 0, this.#callsIn('')).then(
      (value) => (this.#end = { result: { value } }),
      () => (this.#end = 'threw'),
    );
  }

  /** Must be called when no promise is left to settle. */
  differences(ending: Ending): string[] {
    const differences = [...this.#facts.effects].flatMap(([effectId, { given }]) => {
      if (!this.#reached.has(effectId)) return `${effectId} happens, but not in ordinary code`;
      return this.#reached.get(effectId) === given ? [] : `${effectId} happens at another point than in ordinary code`;
    });
    const [own, other] = [this.#end, ending].map((end) => JSON.stringify(end));
    if (ending === 'cut short' || own === other) return differences;
    const lacking = [...this.#reached.keys()].filter((effectId) => !this.#facts.effects.has(effectId));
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
        const failure = Promise.race(running.map((one) => one.then(never)));
        if (winner === undefined) return failure;
        failure.catch(() => {});
        return { winner, value: await running[Number(winner)] };
      },
      patched: (patch) => this.#applied.includes(patchId(patch)),
    };
  }

  async #step(effectId: string, given: number): Promise<number> {
    this.#reached.set(effectId, given);
    if (this.#facts.effects.has(effectId)) return resultOfStep(effectId, given);
    if (this.#facts.failures.has(effectId)) throw new Error(`${effectId} has failed`);
    return never();
  }

  async #child({ child }: Call, scope: string, given: number): Promise<object> {
    const value = await perform(child, given, this.#callsIn(scope));
    const isUndone = [...this.#facts.effects.values()].some((effect) => effect.scope === scope && effect.undoKey !== undefined);
    return isUndone ? never() : { value };
  }
}
