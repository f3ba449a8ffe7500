/** One seed of the edit checker: a conformance worker follows the versions of a random handler, and the ledger judges its effects. */
import type { Run } from '@millrace/client';
import { createSeededRandom, type Random } from '../../../../broker/src/shell/platform/random.ts';
import {
  type Action,
  allowedStops,
  drawEditedProgram,
  type EditedProgram,
  type Version,
} from '../../../simulation/steps/edited-program.ts';
import { EffectLedger, effectIdOf, failuresOf } from '../../../simulation/steps/effect-ledger.ts';
import { type Answer, type EffectServer, noAnswer } from './effect-server.ts';
import { isFinal, PlannedRun, standingOf } from './planned-run.ts';
import { CHILD_TYPE, type Stage } from './stage.ts';

const SEEDS_AT_A_TIME = 200;
const CRASHES_MAX = 4;
/** More than all failures of a handler. */
const ATTEMPTS = 100;
const SHORT_MS = 20;
const NEVER_MS = 3_600_000;
/** Each conformance worker has it in the error of a crash. */
const CRASH_TEXT = 'asked to';
const EFFECT_ID = /e\d+ of item \d+/g;

export interface EditedEnd {
  readonly faults: readonly string[];
  readonly isCompleted: boolean;
  /** How many edits a run of the handler has seen. */
  readonly edits: number;
}

export async function runSeeds(stage: Stage, command: string, all: readonly number[]): Promise<EditedEnd[]> {
  const seeds = all.values();
  const ends: EditedEnd[] = [];
  const work = async (): Promise<void> => {
    for (const seed of seeds) ends.push(await new EditedRun(stage, command, seed).play());
  };
  await Promise.all(Array.from({ length: SEEDS_AT_A_TIME }, work));
  return ends;
}

/** A handler that crashes before it has read a patch hands its run back, too, but only once. */
const isUnfit = (run: Run): boolean => standingOf(run) === 'handed back' && !run.error?.includes(CRASH_TEXT);

/** What the loops of a version do, in order. */
const tasksOf = (loops: Version) =>
  loops.flatMap(({ items, actions }) => items.flatMap((item) => actions.map((action) => ({ action, effectId: effectIdOf(action, item) }))));

class EditedRun {
  readonly #seed: number;
  readonly #random: Random;
  readonly #program: EditedProgram;
  readonly #ledger: EffectLedger;
  readonly #server: EffectServer;
  readonly #run: PlannedRun;
  /** The number of edits in the version that runs. */
  #edits = 0;
  #versionOfLastEffect: Version;
  #crashes = 0;
  #fault: string | undefined;

  constructor(stage: Stage, command: string, seed: number) {
    this.#seed = seed;
    this.#random = createSeededRandom(seed);
    this.#program = { ...drawEditedProgram(this.#random), hasOldJournal: false, hasKeys: true };
    this.#ledger = new EffectLedger(this.#program, (problem) => (this.#fault ??= problem));
    this.#server = stage.effects;
    const worker = stage.workerOf(command, {});
    this.#run = new PlannedRun(stage, worker, (effectId) => this.#commit(effectId));
    this.#versionOfLastEffect = this.#version;
  }

  get #version(): Version {
    return this.#program.versions[this.#edits] ?? [];
  }

  async play(): Promise<EditedEnd> {
    let isCompleted = false;
    try {
      this.#deploy(0);
      this.#run.worker.start();
      await this.#run.enqueue({ attempts: ATTEMPTS });
      const run = await this.#run.until('an end', (now) => isFinal(now) || isUnfit(now));
      const { state, result, error = '' } = run;
      isCompleted = state === 'completed';
      if (isCompleted) this.#checkEnd(result?.['value'] as unknown[]);
      else if (!allowedStops(this.#program, this.#edits).some((cause) => cause.test(error)))
        this.#fault ??= `the run stops without need: ${error}`;
    } catch (error) {
      this.#fault ??= (error as Error).message;
    }
    const story = `--only edits --seeds 1 --from ${this.#seed}\n${this.#fault}\nafter ${this.#edits} edits of ${JSON.stringify(this.#program)}`;
    return { faults: this.#fault === undefined ? [] : [story], isCompleted, edits: this.#edits };
  }

  /** Writes the plan for the next run of the handler. A replay makes two requests at most: at its top, and where it crashes. */
  #deploy(edits: number): void {
    const version = this.#program.versions[edits] ?? [];
    const crashAfter = this.#drawCrash(version);
    const loops = version.flatMap(({ items, actions }, index) => {
      const rounds = items.map((item) =>
        actions.flatMap((action) => {
          const plain = this.#actionOf(action, item);
          const branches = action.ifPatched ? [[plain], []] : [[], [plain]];
          const patched = { op: 'patched', name: action.effect, branches, key: String(item) };
          const crash = effectIdOf(action, item) === crashAfter ? [{ op: 'probe', url: this.#server.add(() => this.#crash()) }] : [];
          return [action.ifPatched === undefined ? plain : patched, ...crash];
        }),
      );
      return this.#program.hasCheckpoints ? [{ op: 'loop', name: `next${index}`, branches: rounds }] : rounds.flat();
    });
    this.#run.deploy([{ op: 'probe', url: this.#server.add(() => this.#begin(edits)) }, ...loops]);
  }

  /** None after a race: its loser stays open, and a handler must await nothing but steps beside an open wait. */
  #drawCrash(version: Version): string | undefined {
    const tasks = tasksOf(version);
    const at = this.#random.integer(2 * tasks.length + 1);
    const isAfterRace = tasks.slice(0, at + 1).some(({ action }) => action.kind === 'race');
    return this.#crashes < CRASHES_MAX && !isAfterRace ? tasks[at]?.effectId : undefined;
  }

  #crash(): Answer {
    this.#crashes += 1;
    return { status: 503, body: CRASH_TEXT };
  }

  #begin(edits: number): Answer {
    this.#edits = edits;
    this.#ledger.begin(this.#version);
    const edit = this.#program.edits[edits];
    this.#deploy(edit !== undefined && this.#random.integer(3) === 0 ? edits + 1 : edits);
    return { status: 200 };
  }

  #actionOf(action: Action, item: number): object {
    const { name, kind, attempts } = action;
    const effectId = effectIdOf(action, item);
    const key = this.#program.hasKeys ? { key: String(item) } : {};
    // A slow step hangs in each try or in none, so that the load of the machine decides nothing.
    const hangs = kind === 'slow' && failuresOf(action, effectId) > 1;
    const step = { op: 'step', name, ...key, url: this.#server.add((id) => this.#try(action, effectId, id, hangs)) };
    const sleep = { op: 'sleep', name, ms: SHORT_MS, ...key };
    const after = (suffix: string, effect?: () => void) => {
      const url = this.#server.add(() => {
        effect?.();
        return { status: 200, body: effectId };
      });
      return [{ ...step, name: `${name} ${suffix}`, url }];
    };
    switch (kind) {
      case 'sleep':
        return sleep;
      case 'race':
        return { op: 'ctxRace', branches: [[{ op: 'wait', name: `${name} ${item}`, ms: NEVER_MS }], [sleep]] };
      case 'both':
        return { op: 'ctxAll', branches: [[{ ...sleep, name: `${name} beside` }], [step]] };
      case 'call':
        return { op: 'call', name, ...key, job: CHILD_TYPE, variables: { name: effectId } };
      case 'cleaned up':
        return { op: 'finally', branches: [[step], after('clean-up')] };
      case 'step':
        return step;
      default: {
        const tried = { ...step, attempts, backoffMs: SHORT_MS, ...(kind === 'slow' && { timeoutMs: hangs ? SHORT_MS : NEVER_MS }) };
        return { op: 'catch', branches: [[tried], after('fallback', () => this.#ledger.giveUp(effectId))] };
      }
    }
  }

  #try(action: Action, effectId: string, id: string, hangs: boolean): Answer | Promise<Answer> {
    const tries = this.#ledger.noteTry(effectId, id);
    if (hangs) return noAnswer();
    return tries > failuresOf(action, effectId) ? { status: 200, body: this.#commit(effectId) } : { status: 503 };
  }

  #commit(effectId: string): string {
    this.#reach(effectId);
    return this.#ledger.commit(effectId);
  }

  /** Only effects are seen. So the items up to this effect, or all, count as reached by the oldest version that can have done so. */
  #reach(last?: string): void {
    for (const { item, actions } of this.#version.flatMap((loop) => loop.items.map((one) => ({ ...loop, item: one })))) {
      this.#ledger.reach(item, this.#versionOfLastEffect);
      if (actions.some((action) => effectIdOf(action, item) === last)) break;
    }
    this.#versionOfLastEffect = this.#version;
  }

  #checkEnd([, ...values]: unknown[]): void {
    if (this.#program.hasCheckpoints)
      for (const [index, loop] of this.#version.entries()) this.#noteResults([loop], (values[index] as unknown[]).flat());
    else this.#noteResults(this.#version, values);
    this.#reach();
    this.#ledger.checkEnd();
  }

  /** A loop that began at a checkpoint has only its last values. */
  #noteResults(loops: Version, values: readonly unknown[]): void {
    const tasks = tasksOf(loops);
    for (const [index, { action, effectId }] of tasks.slice(tasks.length - values.length).entries()) {
      const text = JSON.stringify(values[index]);
      const hasNone = action.kind === 'sleep' || action.kind === 'race' || (action.ifPatched !== undefined && text === '[]');
      if (!hasNone) this.#ledger.noteResult(effectId, text.match(EFFECT_ID)?.join() ?? text);
    }
  }
}
