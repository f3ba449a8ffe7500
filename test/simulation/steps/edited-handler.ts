/** Runs the versions of an edited handler in the simulation, and enters what they do into its ledger. */
import type { Variables } from '../../../workers/src/job/job.ts';
import type { DurableContext, RunningStep } from '../../../workers/src/steps/steps.ts';
import { pause, type Timing } from '../../../workers/src/time/timing.ts';
import type { Action, EditedProgram, Version } from './edited-program.ts';
import { EffectLedger, effectIdOf, failuresOf } from './effect-ledger.ts';
import { FIRST_SLEEP } from './sim-gateway.ts';

export class EditedHandler extends EffectLedger {
  readonly #program: EditedProgram;
  readonly #timing: Timing;

  constructor(program: EditedProgram, timing: Timing, fail: (problem: string) => void) {
    super(program, fail);
    this.#program = program;
    this.#timing = timing;
  }

  /** `mayCrash` is called between two actions. */
  async run(version: Version, variables: Variables, ctx: DurableContext, mayCrash: () => void): Promise<void> {
    const { hasOldJournal, hasKeys } = this.#program;
    this.begin(version);
    if (hasOldJournal) await ctx.sleep(FIRST_SLEEP, 0);
    for (const [index, { items, actions }] of version.entries()) {
      const first = Number(variables[`next${index}`] ?? 0);
      for (const [round, item] of items.slice(first).entries()) {
        this.reach(item, version);
        for (const action of actions) {
          if (
            action.ifPatched === undefined ||
            action.ifPatched === (await ctx.patched(action.effect, { key: hasKeys ? item : undefined }))
          )
            await this.#act(ctx, action, item);
          mayCrash();
        }
        if (this.#program.hasCheckpoints) ctx.progress({ [`next${index}`]: first + round + 1 });
      }
    }
  }

  async #act(ctx: DurableContext, action: Action, item: number): Promise<unknown> {
    const { name, kind, attempts } = action;
    const effectId = effectIdOf(action, item);
    const key = this.#program.hasKeys ? { key: item } : undefined;
    const expect = (result: unknown): void => this.noteResult(effectId, result);
    const step = (options = {}) => ctx.step(name, (running) => this.#try(action, effectId, running), { ...key, ...options }).then(expect);
    const fallback = () => ctx.step(`${name} fallback`, () => this.giveUp(effectId), key);
    switch (kind) {
      case 'sleep':
        return ctx.sleep(name, 50, key);
      case 'race':
        return Promise.race([ctx.waitFor(`${name} ${item}`, { correlationKey: 'never' }), ctx.sleep(name, 50, key)]);
      case 'both':
        return Promise.all([ctx.sleep(`${name} beside`, 50, key), step()]);
      case 'call':
        return expect((await ctx.call(name, { process: 'child-process' }, { effectId }, key))['effectId']);
      case 'cleaned up':
        try {
          return await step();
        } finally {
          await ctx.step(`${name} clean-up`, () => {}, key);
        }
      case 'step':
        return step();
      default:
        return step({ attempts, backoff: { from: 10 }, ...(kind === 'slow' && { timeout: 20 }) }).catch(fallback);
    }
  }

  async #try(action: Action, effectId: string, { id, signal }: RunningStep): Promise<string> {
    if (this.noteTry(effectId, id) > failuresOf(action, effectId)) return this.commit(effectId);
    if (action.kind !== 'slow') throw new Error('declined');
    await pause(this.#timing, 1_000, signal);
    return 'a try that has timed out';
  }
}
