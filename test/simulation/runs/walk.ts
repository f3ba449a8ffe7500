/**
 * One walk through the table, with an id or a sequence of its own. It brings a run into the state of its first cell and makes that call, takes random
 * steps, and then works all runs off. Each step is awaited and checked, so the model knows every state exactly.
 */
import { IdModel, isOpen, type ModelRun, type Outcome } from './id-model.ts';
import type { LeaseExemptions } from './lease-exemptions.ts';
import { type Call, type Cell, nameOf, type State } from './table.ts';
import { WalkCaller } from './walk-caller.ts';
import { NoRoom, type WalkClient } from './walk-client.ts';
import { LostLease, WalkWorker } from './walk-worker.ts';

const OUTCOMES: readonly Outcome[] = ['complete', 'backOff', 'giveUp', 'call'];
const OUTCOME_FOR: Partial<Record<State, Outcome>> = {
  sleeping: 'call',
  retrying: 'backOff',
  incident: 'giveUp',
  failed: 'giveUp',
  completed: 'complete',
};

export interface WalkPlan {
  /** The state of an earlier run with the id, which has ended. */
  readonly earlier?: 'failed' | 'completed' | 'canceled' | undefined;
  /** Its runs are in a sequence. It has no `earlier` run then. */
  readonly isSequence?: boolean;
  readonly first: Cell;
  /** Calls about the same run, before that of `first`. */
  readonly before?: readonly Call[];
  /** Calls about the run of `first`, after that. */
  readonly after?: readonly Call[];
  /** It waits for this in the state of `first`. */
  readonly gate?: Promise<void>;
  /** Of a stage with faults. A case that they cover ends the walk. */
  readonly exemptions?: LeaseExemptions | undefined;
  readonly randomSteps: number;
  /** The `keep` of its runs, which it waits for at its end. Only without faults, because the walk must take less than 10 s. */
  readonly keep?: 'brief' | 'default';
  /** Longest pause before a step, in virtual milliseconds. */
  readonly pauseMsMax: number;
}

class InDoubt extends Error {}

export class Walk {
  /** What it does now. */
  step = '';
  /** The cells that have held. */
  readonly cells: Cell[] = [];
  readonly #walk: WalkClient;
  readonly #plan: WalkPlan;
  readonly #model: IdModel;
  readonly #caller: WalkCaller;
  readonly #worker: WalkWorker;

  constructor(walk: WalkClient, plan: WalkPlan) {
    this.#walk = walk;
    this.#plan = plan;
    this.#model = new IdModel(plan.isSequence === true);
    walk.isBrief = plan.keep === 'brief';
    this.#caller = new WalkCaller(walk, this.#model);
    this.#worker = new WalkWorker(walk, this.#model, plan.exemptions);
  }

  /** Resolves with false if a lost answer has ended it early, and runs may be left. */
  async go(): Promise<boolean> {
    const { earlier, first, before = [], after = [], gate, randomSteps } = this.#plan;
    try {
      if (earlier !== undefined) await this.#reach(earlier);
      await this.#reach(first.state);
      await gate;
      for (const call of before) await this.#plannedCall(call, -1);
      for (const call of [first.call, ...after]) await this.#plannedCall(call, earlier === undefined ? -1 : 0);
      for (let left = randomSteps; left > 0; left--) await this.#anyStep();
      for (let run = this.#model.open[0]; run !== undefined; run = this.#model.open[0]) await this.#advance(run, 'complete');
      if (this.#plan.keep !== undefined) await this.#walk.checkRetention(this.#model);
      return true;
    } catch (error) {
      if (error instanceof InDoubt || error instanceof LostLease) return false;
      throw error;
    }
  }

  /** It gives up if the run is refused for lack of room. */
  async #reach(state: State): Promise<void> {
    if (state === 'none') return;
    const [{ isSequence, runs }, outcome] = [this.#model, OUTCOME_FOR[state]];
    if (state === 'queued') await this.#call(isSequence ? 'sequence' : 'after', undefined, { isDelayed: false });
    await this.#call(isSequence ? 'sequence + keep' : 'after', undefined, {
      isDelayed: state === 'delayed',
      ...(outcome === 'giveUp' && { endsAsFailed: state === 'failed' }),
    });
    const run = this.#model.runs.at(-1);
    if (run === undefined || runs.includes(run) || state === 'queued') return;
    if (state === 'canceled') await this.#call('cancel', run);
    else while (run.state !== state) await this.#advance(run, outcome ?? 'complete');
  }

  /** `index`: of the run that it is about. */
  async #plannedCall(call: Call, index: number): Promise<void> {
    // Without a run, only the request of a deleted one can be repeated.
    if (call === 'requestId' && !this.#caller.calls.includes(call)) {
      await this.#reach('canceled');
      await this.#call('delete', this.#model.runs.at(-1));
    }
    if (this.#caller.calls.includes(call)) await this.#call(call, this.#model.runs.at(index));
  }

  #anyStep(): Promise<void> {
    const { world } = this.#walk.client;
    const run = world.anyOf(this.#model.open.filter(({ state }) => state !== 'queued'));
    if (run !== undefined && world.random.integer(2) === 0) return this.#advance(run, world.anyOf(OUTCOMES) as Outcome);
    return this.#call(world.anyOf(this.#caller.calls) as Call, world.anyOf([undefined, ...this.#model.runs]));
  }

  /** Does what a run waits for. */
  #advance(run: ModelRun, outcome: Outcome): Promise<void> {
    if (run.state === 'waiting') return this.#checked('take', () => this.#worker.take());
    if (run.state === 'running') return this.#checked(outcome, () => this.#worker.end(run, outcome));
    if (run.state === 'sleeping') return this.#checked('complete a child', () => this.#worker.completeChild());
    return this.#call('retry', run);
  }

  async #call(...call: Parameters<WalkCaller['call']>): Promise<void> {
    let cells: readonly Cell[] = [];
    await this.#checked(call[0] satisfies Call, async () => {
      cells = await this.#caller.call(...call);
      this.step = cells.map(nameOf).join(', ') || this.step;
    });
    this.cells.push(...cells);
  }

  async #checked(step: string, act: () => Promise<void>): Promise<void> {
    const walk = this.#walk;
    await walk.client.pause(this.#plan.pauseMsMax * walk.client.world.random.fraction());
    walk.client.tell(`${walk.id}: ${step}, with [${this.#model.runs.map(({ label, state }) => `${label} ${state}`).join(', ')}]`);
    this.step = step;
    const leased = this.#model.runs.filter(({ state }) => state === 'running');
    try {
      await act().catch((error: unknown) => {
        if (!(error instanceof NoRoom)) throw error;
        walk.client.world.mark('refusals');
      });
      await walk.check(this.#model, this.step, (run) => this.#worker.endIfSentAway(run));
    } catch (error) {
      if (this.#model.runs.some((run) => !isOpen(run) && this.#plan.exemptions?.coversEndedRun?.(run.key))) throw new InDoubt();
      if (!(error instanceof LostLease)) await this.#worker.endIfTakenBack(leased);
      throw error;
    }
    if (walk.isInDoubt) throw new InDoubt();
  }
}
