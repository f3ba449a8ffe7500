/** Keeps the books of what an edited handler does to each item, in any language. It never looks at a journal. */
import { type Action, type EditedProgram, type Version } from './edited-program.ts';
import { mix } from './program.ts';

/** What an action does to one item. */
export const effectIdOf = ({ effect }: Action, item: number): string => `${effect} of item ${item}`;

/** How many tries of a step fail before one succeeds. */
export function failuresOf({ kind }: Action, effectId: string): number {
  if (kind === 'both') return 0;
  return mix(effectId) % (kind === 'declined' || kind === 'slow' ? 4 : 2);
}

export class EffectLedger {
  readonly #program: EditedProgram;
  readonly #fail: (problem: string) => void;
  readonly #done = new Set<string>();
  /** The handler has acted on the failure of these. */
  readonly #givenUp = new Set<string>();
  readonly #tries = new Map<string, number>();
  readonly #effectIdsByKey = new Map<string, string>();
  readonly #keysByEffectId = new Map<string, string>();
  /** The version that first came to each item. */
  readonly #firstVersions = new Map<number, Version>();
  #version: Version = [];
  /** A wrong result that the present run has got. It does harm with the next effect, or at the end. */
  #wrongResult: string | undefined;

  constructor(program: EditedProgram, fail: (problem: string) => void) {
    this.#program = program;
    this.#fail = fail;
  }

  /** The handler runs from its top. */
  begin(version: Version): void {
    this.#version = version;
    this.#wrongResult = undefined;
  }

  reach(item: number, version: Version): void {
    if (!this.#firstVersions.has(item)) this.#firstVersions.set(item, version);
  }

  /** The code of a step begins with this idempotency key. Returns the number of the try, from 1. */
  noteTry(effectId: string, id: string): number {
    const tries = (this.#tries.get(effectId) ?? 0) + 1;
    this.#tries.set(effectId, tries);
    if ((this.#effectIdsByKey.get(id) ?? effectId) !== effectId)
      this.#fail(`${effectId} has the idempotency key of ${this.#effectIdsByKey.get(id)}`);
    // Nothing is known of a step that has only failed, so renaming it gives it another key.
    if ((this.#keysByEffectId.get(effectId) ?? id) !== id && !this.#program.edits.includes('renaming'))
      this.#fail(`${effectId} has two idempotency keys`);
    this.#effectIdsByKey.set(id, effectId);
    this.#keysByEffectId.set(effectId, id);
    return tries;
  }

  noteResult(effectId: string, result: unknown): void {
    if (result !== effectId) this.#wrongResult ??= `${effectId} gets the result of ${String(result)}`;
  }

  /** The handler acts on the failure of an effect. */
  giveUp(effectId: string): void {
    this.#givenUp.add(effectId);
  }

  /** An effect happens. */
  commit(effectId: string): string {
    if (this.#wrongResult) this.#fail(this.#wrongResult);
    if (this.#done.has(effectId)) this.#fail(`${effectId} happens twice`);
    if (this.#givenUp.has(effectId)) this.#fail(`${effectId} happens after its fallback`);
    for (const { items, actions } of this.#version)
      for (const item of items) {
        const effectIds = actions.map((action) => effectIdOf(action, item));
        const later = effectIds.includes(effectId) && effectIds.slice(effectIds.indexOf(effectId) + 1).find((one) => this.#done.has(one));
        if (later) this.#fail(`${effectId} happens in the past, after ${later}`);
      }
    this.#done.add(effectId);
    return effectId;
  }

  /** The run has completed. An item needs each effect that the code has had ever since it came to that item. */
  checkEnd(): void {
    if (this.#wrongResult) this.#fail(this.#wrongResult);
    for (const [index, { items, actions }] of this.#version.entries())
      for (const item of items)
        for (const action of actions) {
          const wasThere = this.#firstVersions.get(item)?.[index]?.actions.some(({ effect }) => effect === action.effect) ?? true;
          const isDue = wasThere && action.ifPatched !== false && action.kind !== 'sleep' && action.kind !== 'race';
          const effectId = effectIdOf(action, item);
          if (isDue && !this.#done.has(effectId) && !this.#givenUp.has(effectId)) this.#fail(`${effectId} is left out`);
        }
  }
}
