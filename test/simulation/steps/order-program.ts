/** Random handlers of orders in two releases, and the one function that runs them: with durable steps, or as ordinary code. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { times } from '../progress/plan.ts';
import { pick } from '../workers/plan.ts';
import { mix } from './program.ts';

const FORMS = ['catch', 'finally', 'all', 'race', 'receive', 'call', 'callAll', 'patch', 'patch asked twice'] as const;
/** With `timeout`, that of the old release is too short for the longest steps. */
const INTERRUPTIONS = ['crash', 'broker crash', 'drain deadline', 'timeout'] as const;
/** A seed has about half of them, so that each is also tried without the others. */
const FEATURES = [...FORMS, 'undo', 'flaky', 'outage', 'rollback', 'bad release', 'cancel', ...INTERRUPTIONS] as const;
export type Feature = (typeof FEATURES)[number];

export interface Step {
  readonly kind: 'step';
  readonly name: string;
  /** `flaky` fails once. `down` fails, and `refused` fails with `NonRetryable`, until an operator retries the order. */
  readonly mode: 'works' | 'flaky' | 'down' | 'refused';
  readonly ms: number;
  readonly attempts?: number;
  readonly undo?: 'works' | 'flaky';
}

export type Call = { readonly kind: 'call' | 'callAll'; readonly name: string; readonly child: Part };
export type Operation =
  | Step
  | Call
  | { readonly kind: 'sleep'; readonly name: string; readonly ms: number }
  | { readonly kind: 'receive'; readonly name: string };

/** The life of a patch. The old release has one stage, and the new release the next. */
export const STAGES = ['absent', 'asked', 'deprecated', 'removed'] as const;

export interface Patch {
  readonly kind: 'patch';
  readonly name: string;
  readonly key?: number;
  readonly oldStage: number;
  readonly before?: Part;
  readonly after?: Part;
}

export const patchId = ({ name, key }: Patch): string => `${name}[${key}]`;

export type Part =
  | Operation
  | Patch
  | { readonly kind: 'sequence'; readonly parts: readonly Part[] }
  | { readonly kind: 'all'; readonly isNative: boolean; readonly parts: readonly Part[] }
  /** Its parts are operations or sequences. Afterwards the handler waits again for each message that has lost. */
  | { readonly kind: 'race'; readonly name: string; readonly parts: readonly Part[] }
  | { readonly kind: 'catch'; readonly body: Part; readonly onError?: Step; readonly end: 'goes on' | 'rethrows' | 'wraps' }
  | { readonly kind: 'finally'; readonly body: Part; readonly cleanUp: Step };

export interface OrderProgram {
  readonly features: readonly Feature[];
  /** The first is the step {@link FIRST_STEP}. */
  readonly parts: readonly Part[];
  /** The bad release is the new one, but throws before this part. */
  readonly badAt: number;
  readonly messages: readonly string[];
  readonly calls: readonly Call[];
  readonly patches: readonly Patch[];
}

export const FIRST_STEP = 'open';
const TIMES_MS = [0, 0, 20, 300, 300, 2_500];
const DEPTH_MAX = 2;

class Drawing {
  readonly messages: string[] = [];
  readonly calls: Call[] = [];
  readonly patches: Patch[] = [];
  readonly #random: Random;
  readonly #features: readonly Feature[];
  #count = 0;

  constructor(random: Random, features: readonly Feature[]) {
    this.#random = random;
    this.#features = features;
  }

  part(depth: number, isTried = false): Part {
    const random = this.#random;
    const forms = depth < DEPTH_MAX ? FORMS.filter((form) => this.#features.includes(form)) : [];
    const inner = (tried = isTried): Part => this.part(depth + 1, tried);
    const branch = (): Part => ({ kind: 'sequence', parts: [this.#operation(isTried), inner()] });
    const kind = pick(
      random,
      depth === 0 ? [...forms, ...forms, ...forms, 'step' as const] : [...forms, 'step' as const, 'operation' as const],
    );
    switch (kind) {
      case 'catch': {
        const end = pick(random, ['goes on', 'rethrows', 'rethrows', 'wraps'] as const);
        return { kind, body: inner(true), ...(random.integer(4) > 0 && { onError: this.#step(false) }), end };
      }
      case 'finally':
        return { kind, body: inner(true), cleanUp: this.#step(false) };
      case 'all': {
        return { kind, isNative: random.integer(4) === 0 && !this.#features.includes('race'), parts: times(2, branch) };
      }
      case 'race': {
        const operand = (): Part => (random.integer(2) === 0 ? branch() : this.#operation(isTried));
        return { kind, name: this.#name(), parts: [this.#receive(), ...times(1 + random.integer(2), operand)] };
      }
      case 'patch':
      case 'patch asked twice':
        return this.#change(kind);
      case 'receive':
        return this.#receive();
      case 'call':
      case 'callAll':
        return this.#call(kind);
      default:
        return kind === 'step' ? this.#step(isTried) : this.#operation(isTried);
    }
  }

  #name(): string {
    return `n${++this.#count}`;
  }

  #sometimes(feature: Feature, oneIn: number): boolean {
    return this.#features.includes(feature) && this.#random.integer(oneIn) === 0;
  }

  #step(isTried: boolean): Step {
    const random = this.#random;
    const otherwise = this.#sometimes('flaky', isTried ? 2 : 4) ? 'flaky' : 'works';
    const mode = this.#sometimes('outage', isTried ? 2 : 8) ? pick(random, ['down', 'down', 'refused'] as const) : otherwise;
    const undo = this.#sometimes('undo', 2) && { undo: this.#sometimes('flaky', 4) ? 'flaky' : 'works' };
    const attempts = random.integer(4) === 0 && { attempts: pick(random, [2, 4]) };
    return { kind: 'step', name: this.#name(), mode, ms: pick(random, TIMES_MS), ...attempts, ...undo } as Step;
  }

  #receive(): Operation {
    const name = this.#name();
    this.messages.push(name);
    return { kind: 'receive', name };
  }

  #call(kind: Call['kind']): Call {
    const call = { kind, name: this.#name(), child: { kind: 'sequence', parts: [this.#step(false), this.#step(true)] } } as const;
    this.calls.push(call);
    return call;
  }

  #operation(isTried: boolean): Operation {
    if (this.#sometimes('receive', 2)) return this.#receive();
    if (this.#sometimes('call', 3)) return this.#call('call');
    if (this.#random.integer(3) === 0) return { kind: 'sleep', name: this.#name(), ms: pick(this.#random, [300, 1_500, 3_000]) };
    return this.#step(isTried);
  }

  /** A step is added, removed or replaced, or it moves across a wait. */
  #change(kind: 'patch' | 'patch asked twice'): Part {
    const random = this.#random;
    const [name, oldStage] = [this.#name(), pick(random, [0, 0, 0, 1, 2])];
    const [before, after] = [() => ({ before: this.#step(false) }), () => ({ after: this.#step(false) })];
    const patch = (sides: Pick<Patch, 'before' | 'after' | 'key'>): Patch => {
      this.patches.push({ kind: 'patch', name, oldStage, ...sides });
      return this.patches.at(-1) as Patch;
    };
    const inTurn = (...parts: Part[]): Part => ({ kind: 'sequence', parts });
    const around = (first: Patch, second: Patch): Part => inTurn(first, this.#receive(), second);
    const moved = (wait: Part): Part => patch({ before: inTurn(wait, this.#step(false)), after: inTurn(this.#step(false), wait) });
    if (kind === 'patch asked twice')
      return pick(random, [() => around(patch(after()), patch(before())), () => around(patch(before()), patch(after()))])();
    return pick(random, [
      () => patch(after()),
      () => patch(before()),
      () => patch({ ...before(), ...after() }),
      () => moved(this.#receive()),
      () => moved({ kind: 'sleep', name: this.#name(), ms: 1_500 }),
      () => around(patch({ key: 1, ...after() }), patch({ key: 2, ...after() })),
    ])();
  }
}

export function drawOrderProgram(random: Random, forced?: readonly Feature[]): OrderProgram {
  const isDrawn = (feature: Feature): boolean => random.integer(feature === 'bad release' ? 4 : 2) === 0;
  const features = forced ?? FEATURES.filter(isDrawn);
  const drawing = new Drawing(random, features);
  const first: Step = { kind: 'step', name: FIRST_STEP, mode: 'works', ms: 0, ...(features.includes('undo') && { undo: 'works' }) };
  // Only a wait lets another release take over.
  const pause = (index: number): Part[] => (random.integer(2) === 0 ? [{ kind: 'sleep', name: `pause${index}`, ms: 700 }] : []);
  const parts = [first, ...times(2 + random.integer(2), (index) => [drawing.part(0), ...pause(index)]).flat()];
  const { messages, calls, patches } = drawing;
  return { features, parts, badAt: random.integer(parts.length), messages, calls, patches };
}

export type Operands = Readonly<Record<string, Promise<unknown> | (() => Promise<unknown>)>>;

/** What a handler is made of. */
export interface Calls {
  /** Returns the very promise of the context, which `race` needs. */
  begin(operation: Operation, given: number): Promise<unknown>;
  /** The handler has got the result of an operation, or an error. */
  onResult?(operation: Operation): void;
  onError?(error: unknown, operation?: Operation): void;
  all(branches: readonly (() => Promise<number>)[], isNative: boolean): Promise<readonly number[]>;
  race(name: string, operands: Operands): Promise<{ readonly winner: string; readonly value: unknown }>;
  patched(patch: Patch): Promise<boolean> | boolean;
}

/** What a handler throws in place of the failure that it has caught. */
export class WrappedError extends Error {}

/** Each part gets the value of the part before it, so an effect shows on which way it was reached. */
export async function perform(part: Part | undefined, given: number, calls: Calls): Promise<number> {
  if (part === undefined) return given;
  let value = given;
  switch (part.kind) {
    case 'sequence':
      for (const next of part.parts) value = await perform(next, value, calls);
      return value;
    case 'all': {
      const branches = part.parts.map((branch) => () => perform(branch, given, calls));
      return mix(await calls.all(branches, part.isNative));
    }
    case 'race':
      return performRace(part, given, calls);
    case 'patch':
      // As in real code, the steps that follow do not depend on the answer.
      await perform((await calls.patched(part)) ? part.after : part.before, given, calls);
      return given;
    case 'catch':
      try {
        return await perform(part.body, given, calls);
      } catch (error) {
        value = await perform(part.onError, mix(given, 'failed'), calls);
        if (part.end === 'goes on') return value;
        throw part.end === 'wraps' ? new WrappedError('the order has failed', { cause: error }) : error;
      }
    case 'finally':
      try {
        value = await perform(part.body, given, calls);
        return value;
      } finally {
        await perform(part.cleanUp, value, calls);
      }
    default:
      return taken(part, given, await noting(calls.begin(part, given), calls, part), calls);
  }
}

async function performRace({ name, parts }: Extract<Part, { kind: 'race' }>, given: number, calls: Calls): Promise<number> {
  const operands = parts.map((part) =>
    part.kind === 'sequence' ? () => perform(part, given, calls) : calls.begin(part as Operation, given),
  );
  const { winner, value: result } = await noting(calls.race(name, Object.fromEntries(operands.entries())), calls);
  const won = parts[Number(winner)] as Part;
  let value = won.kind === 'sequence' ? (result as number) : taken(won as Operation, given, result, calls);
  for (const loser of parts) if (loser.kind === 'receive' && loser !== won) value = await perform(loser, value, calls);
  return value;
}

async function noting<T>(result: Promise<T>, calls: Calls, operation?: Operation): Promise<T> {
  try {
    return await result;
  } catch (error) {
    calls.onError?.(error, operation);
    throw error;
  }
}

function taken(operation: Operation, given: number, result: unknown, calls: Calls): number {
  const failed = operation.kind === 'callAll' && (result as PromiseSettledResult<unknown>[]).find((one) => one.status === 'rejected');
  if (failed) {
    calls.onError?.(failed.reason, operation);
    throw failed.reason;
  }
  calls.onResult?.(operation);
  return mix(given, operation.name, JSON.stringify(result));
}

/** The children of a call. The steps of each have its scope, and those of the order an empty one. */
export const scopesOf = ({ kind, name }: Call): string[] => (kind === 'call' ? [`${name}/`] : [`${name}.0/`, `${name}.1/`]);
