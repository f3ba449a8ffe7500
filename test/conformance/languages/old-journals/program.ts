/** Draws a handler that follows the rules of old journals, the place where its run falls asleep, and an edit that follows. */
import { createSeededRandom, type Random } from '../../../../broker/src/shell/platform/random.ts';

/** How the old worker is set up. `sealed` has a codec, and the names of its steps contain {@link SECRET}. */
export const MODES = ['default', 'strict', 'sealed'] as const;
export type Mode = (typeof MODES)[number];

export const SECRET = 'DE89370400440532013000';
export const WAKE_MESSAGE = 'go';
/** The step after which a run waits for {@link WAKE_MESSAGE}. */
export const LAST_BEFORE_SLEEP = 'last before sleep';

/** An action as in docs/conformance.md, before it has its addresses. */
export interface Action {
  readonly op: string;
  readonly branches?: Action[][];
  /** Of a step: unique in the program, and its result. */
  readonly label?: string;
  /** Of a step: so many of its first tries fail. */
  readonly failures?: number;
  readonly isFatal?: boolean;
  readonly hasUndo?: boolean;
  /** Of a step: the try, from 0, that gets no answer, so that its worker is killed in it. */
  hangsAt?: number;
  /** The action is only in the code before, or after, the upgrade. */
  readonly only?: 'before' | 'after';
  readonly [member: string]: unknown;
}

export interface Program {
  readonly mode: Mode;
  readonly plan: readonly Action[];
  /** Whether the old worker is killed within a step, or the run sleeps and is then woken or canceled. */
  readonly pause: 'kill' | 'wake' | 'cancel';
  /** It saves checkpoints between steps. */
  readonly hasCheckpoints: boolean;
}

const SHORT_MS = 10;
/** Forty years, so that it is not due when a fixture is opened. */
const NEVER_MS = 40 * 365 * 86_400_000;
const ALWAYS = 1_000;
const LEAF_KINDS = 9;
/** They come first. */
const KINDS_WITH_UNDO = 2;

export function drawProgram(seed: number): Program {
  return new Drawing(createSeededRandom(seed)).program();
}

class Drawing {
  readonly #random: Random;
  readonly #mode: Mode;
  /** The lists that the handler is sure to follow, one action at a time. */
  readonly #sequences: Action[][] = [];
  #count = 0;
  #hasCheckpoints = false;

  constructor(random: Random) {
    this.#random = random;
    this.#mode = this.#pick(['default', ...MODES]);
  }

  program(): Program {
    const plan = Array.from({ length: 2 + this.#random.integer(4) }, () => this.#block());
    plan.push([]);
    // A step can be removed only once the run has passed the next one.
    this.#sequences.push(...plan.filter(([first]) => first?.only !== 'before'));
    const pause = this.#pause(plan);
    // Without the strict checks, a failure that a clean-up follows would end such a run early.
    const mayFail = this.#mode === 'strict' || !plan.flat().some(({ op }) => op === 'finally');
    const end = mayFail && this.#random.integer(3) === 0 ? [this.#step({ isFatal: true })] : [];
    return { mode: this.#mode, plan: [...plan.flat().flatMap(unroll), ...end], pause, hasCheckpoints: this.#hasCheckpoints };
  }

  #pause(plan: Action[][]): Program['pause'] {
    const steps = this.#sequences.flat().filter(({ op, only }) => op === 'step' && only === undefined);
    if (steps.length > 0 && this.#random.integer(4) === 0) {
      const step = this.#pick(steps);
      step.hangsAt = this.#random.integer((step.failures ?? 0) + 1);
      // A run that is killed before its first entry has no journal, and follows the rules of new runs.
      plan.unshift([this.#step()]);
      return 'kill';
    }
    const sequence = this.#pick(this.#sequences);
    const wait = { op: 'receive', names: [WAKE_MESSAGE] };
    sequence.splice(this.#random.integer(sequence.length + 1), 0, this.#step({ label: LAST_BEFORE_SLEEP }), wait);
    return this.#pick(['wake', 'wake', 'wake', 'cancel']);
  }

  #block(): Action[] {
    const sleep = { op: 'sleep', name: this.#name(), ms: SHORT_MS };
    // The refusal of a language's own tasks names the edit, which nobody could read in a sealed error.
    const [all, race] = this.#mode === 'sealed' || this.#random.integer(2) === 0 ? ['ctxAll', 'ctxRace'] : ['all', 'race'];
    const never = this.#pick([
      { op: 'receive', names: [WAKE_MESSAGE] },
      { op: 'wait', name: `never ${this.#count}`, ms: NEVER_MS },
    ]);
    return this.#pick<() => Action[]>([
      () => [this.#leaf(this.#name())],
      () => [this.#leaf(this.#name())],
      () => [this.#loop()],
      () => [this.#loop()],
      () => [this.#patch(this.#name(), this.#name())],
      () => [this.#step({ only: 'before' }), this.#step()],
      () => [{ op: 'finally', branches: [[this.#step({ failures: this.#random.integer(3) })], [this.#step()]] }],
      () => [{ op: all, branches: [[this.#step()], [sleep, this.#step()]] }],
      () => [{ op: race, branches: [[never], [this.#pick([sleep, this.#step()])]] }, this.#step()],
    ])();
  }

  /** Its rounds use the same names. Only a strict worker asks for keys. */
  #loop(): Action {
    const hasCheckpoints = this.#mode !== 'sealed' && this.#random.integer(6) === 0;
    const hasKeys = hasCheckpoints || this.#mode === 'strict' || this.#random.integer(3) === 0;
    const [first, second, patch, patched] = [this.#name(), this.#name(), this.#name(), this.#name()];
    // A loop that begins at its checkpoint does not reach the undos of earlier rounds.
    const least = hasCheckpoints ? KINDS_WITH_UNDO : 0;
    const [firstKind, secondKind] = [first, second].map(() => least + this.#random.integer(LEAF_KINDS - least));
    const hasPatch = this.#random.integer(2) === 0;
    const isAdded = this.#random.integer(2) === 0;
    const rounds = Array.from({ length: 2 + this.#random.integer(2) }, (_, round) => {
      const key = hasKeys ? { key: `item ${round}` } : {};
      const patches = hasPatch ? [this.#patch(patch, patched, key, isAdded)] : [];
      return [...patches, this.#leaf(first, key, firstKind), this.#leaf(second, key, secondKind)];
    });
    this.#sequences.push(...rounds);
    this.#hasCheckpoints ||= hasCheckpoints;
    return { op: hasCheckpoints ? 'loop' : 'rounds', name: `next${this.#count}`, branches: rounds };
  }

  #patch(name: string, step: string, key = {}, isAdded = this.#random.integer(2) === 0): Action {
    return {
      op: 'patched',
      name: name.replace(` ${SECRET}`, ''),
      branches: [[this.#step({ name: step, ...key })], []],
      ...(isAdded && { only: 'after' }),
    };
  }

  #leaf(name: string, key = {}, kind = this.#random.integer(LEAF_KINDS)): Action {
    const named = { name, ...key };
    const failures = this.#random.integer(3);
    const child = { job: 'child', ...named };
    const caught = (step: Action): Action => ({
      op: 'catch',
      branches: [[step], [this.#step({ ...named, name: `${name} fallback` })]],
    });
    const leaves: (() => Action)[] = [
      () => this.#step({ ...named, hasUndo: true }),
      () => this.#step({ ...named, hasUndo: true, failures, attempts: 3 }),
      () => this.#step({ ...named, failures }),
      () => caught(this.#step({ ...named, failures })),
      () => caught(this.#step({ ...named, failures: this.#pick([1, ALWAYS]), attempts: 2 })),
      () => ({ op: 'sleep', ...named, ms: SHORT_MS }),
      () => ({ op: 'wait', ...named, name: name.replace(` ${SECRET}`, ''), ms: SHORT_MS }),
      () => ({ op: 'call', ...child, variables: { name: this.#label() } }),
      () => ({ op: 'callAll', ...child, inputs: [{ name: this.#label() }, { name: this.#label() }] }),
    ];
    return (leaves[kind] as () => Action)();
  }

  #step(members: object = {}): Action {
    return { op: 'step', name: this.#name(), label: this.#label(), backoffMs: SHORT_MS, ...members };
  }

  #name(): string {
    return this.#mode === 'sealed' ? `n${++this.#count} ${SECRET}` : `n${++this.#count}`;
  }

  #label(): string {
    return `effect ${++this.#count}`;
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random.integer(choices.length)] as T;
  }
}

/** A plan has no loop without checkpoints. */
const unroll = (action: Action): Action[] => (action.op === 'rounds' ? (action.branches ?? []).flat() : [action]);
