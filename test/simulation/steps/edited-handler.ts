/** Runs the versions of an edited handler, and keeps the books of what they do to each item. It never looks at a journal. */
import type { Variables } from '../../../workers/src/job.ts';
import type { DurableContext, RunningStep } from '../../../workers/src/steps/steps.ts';
import { pause, type Timing } from '../../../workers/src/timing.ts';
import type { Action, EditedProgram, Version } from './edited-program.ts';
import { mix } from './program.ts';

/** What an action does to one item. */
const deedOf = ({ effect }: Action, item: number): string => `${effect} of item ${item}`;

export class EditedHandler {
  readonly #program: EditedProgram;
  readonly #timing: Timing;
  readonly #fail: (problem: string) => void;
  readonly #done = new Set<string>();
  /** The handler has acted on the failure of these. */
  readonly #givenUp = new Set<string>();
  readonly #tries = new Map<string, number>();
  readonly #deedsByKey = new Map<string, string>();
  readonly #keysByDeed = new Map<string, string>();
  /** The version that first came to each item. */
  readonly #firstVersions = new Map<number, Version>();
  #version: Version = [];
  /** A wrong result that the present run has got. It does harm with the next effect, or at the end. */
  #wrongResult: string | undefined;

  constructor(program: EditedProgram, timing: Timing, fail: (problem: string) => void) {
    this.#program = program;
    this.#timing = timing;
    this.#fail = fail;
  }

  get hasFinishedARound(): boolean {
    return this.#firstVersions.has(2);
  }

  /** `mayCrash` is called between two actions. */
  async run(version: Version, variables: Variables, ctx: DurableContext, mayCrash: () => void): Promise<void> {
    this.#version = version;
    this.#wrongResult = undefined;
    for (const [index, { items, actions }] of version.entries()) {
      const first = Number(variables[`next${index}`] ?? 0);
      for (const [round, item] of items.slice(first).entries()) {
        if (!this.#firstVersions.has(item)) this.#firstVersions.set(item, version);
        for (const action of actions) {
          if (action.ifPatched === undefined || action.ifPatched === (await ctx.patched(action.effect))) await this.#act(ctx, action, item);
          mayCrash();
        }
        if (this.#program.hasCheckpoints) ctx.progress({ [`next${index}`]: first + round + 1 });
      }
    }
  }

  /** An effect happens. */
  commit(deed: string): string {
    if (this.#wrongResult) this.#fail(this.#wrongResult);
    if (this.#done.has(deed)) this.#fail(`${deed} happens twice`);
    if (this.#givenUp.has(deed)) this.#fail(`${deed} happens after its fallback`);
    for (const { items, actions } of this.#version)
      for (const item of items) {
        const deeds = actions.map((action) => deedOf(action, item));
        const later = deeds.includes(deed) && deeds.slice(deeds.indexOf(deed) + 1).find((one) => this.#done.has(one));
        if (later) this.#fail(`${deed} happens in the past, after ${later}`);
      }
    this.#done.add(deed);
    return deed;
  }

  /** The run has completed. An item needs each effect that the code has had ever since it came to that item. */
  checkEnd(): void {
    if (this.#wrongResult) this.#fail(this.#wrongResult);
    for (const [index, { items, actions }] of this.#version.entries())
      for (const item of items)
        for (const action of actions) {
          const wasThere = this.#firstVersions.get(item)?.[index]?.actions.some(({ effect }) => effect === action.effect) ?? true;
          const isDue = wasThere && action.ifPatched !== false && action.kind !== 'sleep' && action.kind !== 'race';
          const deed = deedOf(action, item);
          if (isDue && !this.#done.has(deed) && !this.#givenUp.has(deed)) this.#fail(`${deed} is left out`);
        }
  }

  async #act(ctx: DurableContext, action: Action, item: number): Promise<unknown> {
    const { name, kind, attempts } = action;
    const deed = deedOf(action, item);
    const key = this.#program.hasKeys ? { key: item } : undefined;
    const expect = (result: unknown): void => {
      if (result !== deed) this.#wrongResult ??= `${deed} gets the result of ${String(result)}`;
    };
    const step = (failures: number, options = {}) =>
      ctx.step(name, (running) => this.#try(action, deed, failures, running), { ...key, ...options }).then(expect);
    const fallback = () => ctx.step(`${name} fallback`, () => void this.#givenUp.add(deed), key);
    switch (kind) {
      case 'sleep':
        return ctx.sleep(name, 50, key);
      case 'race':
        return Promise.race([ctx.waitFor(`${name} ${item}`, { correlationKey: 'never' }), ctx.sleep(name, 50, key)]);
      case 'both':
        return Promise.all([ctx.sleep(`${name} beside`, 50, key), step(0)]);
      case 'call':
        return expect((await ctx.call(name, { process: 'child-process' }, { deed }, key))['deed']);
      case 'cleaned up':
        try {
          return await step(mix(deed) % 2);
        } finally {
          await ctx.step(`${name} clean-up`, () => {}, key);
        }
      case 'step':
        return step(mix(deed) % 2);
      default:
        return step(mix(deed) % 4, { attempts, backoff: { from: 10 }, ...(kind === 'slow' && { timeout: 20 }) }).catch(fallback);
    }
  }

  async #try({ kind }: Action, deed: string, failures: number, { id, signal }: RunningStep): Promise<string> {
    const tries = (this.#tries.get(deed) ?? 0) + 1;
    this.#tries.set(deed, tries);
    if ((this.#deedsByKey.get(id) ?? deed) !== deed) this.#fail(`${deed} has the idempotency key of ${this.#deedsByKey.get(id)}`);
    // Nothing is known of a step that has only failed, so renaming it gives it another key.
    if ((this.#keysByDeed.get(deed) ?? id) !== id && !this.#program.edits.includes('renaming'))
      this.#fail(`${deed} has two idempotency keys`);
    this.#deedsByKey.set(id, deed);
    this.#keysByDeed.set(deed, id);
    if (tries > failures) return this.commit(deed);
    if (kind !== 'slow') throw new Error('declined');
    await pause(this.#timing, 1_000, signal);
    return 'a try that has timed out';
  }
}
