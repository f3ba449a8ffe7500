/** Runs the leaves of one random handler as durable steps, and notices a confirmed step that runs again. */
import { BpmnError } from '../../../workers/src/job/errors.ts';
import type { StepContext } from '../../../workers/src/steps/steps.ts';
import { pause, type Timing } from '../../../workers/src/time/timing.ts';
import { type Leaf, mix } from './program.ts';

const DAY_MS = 86_400_000;

export interface News {
  readonly name: string;
  readonly correlationKey: string;
  readonly timeToLive: number;
  readonly variables: { readonly path: string };
}

interface Surroundings {
  fail(problem: string): void;
  publish(message: News, delayMs: number): void;
}

/** One run of the handler. */
interface Run {
  readonly ctx: StepContext;
  readonly timing: Timing;
  /** Called when the code of a step begins. */
  onStep(): void;
}

export type ChildInput = { readonly given: number; readonly fails: boolean };

/** What the only task of `child-process` does. */
export function childResult({ given, fails }: ChildInput): { value: number } {
  if (fails) throw new BpmnError('REFUSED', 'refused');
  return { value: mix(given, 'child') };
}

export class DurableLeaves {
  readonly #keyPrefix: string;
  readonly #around: Surroundings;
  /** How often the code of each step has begun, by its path. */
  readonly #runs = new Map<string, number>();
  /** By the name and the occurrence of a first try. */
  readonly #keys = new Map<string, string>();
  /** The steps whose last try the journal has. */
  readonly #confirmed = new Set<string>();
  readonly #published = new Set<string>();

  /** `keyPrefix` keeps the messages of handlers apart that share a broker. */
  constructor(keyPrefix: string, around: Surroundings) {
    this.#keyPrefix = keyPrefix;
    this.#around = around;
  }

  /** The journal has this step. A step whose result has reached the handler counts by itself. */
  confirm(path: string): void {
    this.#confirmed.add(path);
  }

  async run({ ctx, timing, onStep }: Run, leaf: Leaf, name: string, path: string, given: number): Promise<number> {
    const correlationKey = this.#keyPrefix + path;
    if (leaf.kind === 'sleep') return ctx.sleep(name, leaf.ms).then(() => given);
    if (leaf.kind === 'never') return ctx.waitFor(name, { correlationKey }).then(() => given);
    if (leaf.kind === 'call')
      return (await ctx.call<{ value: number }>(name, { process: 'child-process' }, { given, fails: leaf.fails })).value;
    if (leaf.kind === 'wait') {
      if (leaf.mode !== 'times out') this.#publish(path, correlationKey, leaf.mode === 'comes late' ? leaf.ms + 50 : 0);
      const timeout = leaf.mode === 'times out' ? leaf.ms : DAY_MS;
      return mix(given, (await ctx.waitFor<{ path: string }>(name, { message: 'news', correlationKey, timeout }))?.path);
    }
    const code = async ({ id }: { readonly id: string }) => {
      const runs = this.#stepBegins(path, id);
      onStep();
      if (leaf.ms > 0) await pause(timing, leaf.ms);
      const message = `${path} refuses ${given}`;
      if (leaf.mode === 'BPMN error') throw new BpmnError(path, message);
      if (leaf.mode === 'fails') throw Object.assign(new Error(message), { code: path });
      if (runs <= { works: 0, flaky: 1, tried: 2 }[leaf.mode]) throw new Error('not yet');
      return { path, value: mix(given, path) };
    };
    const tries = { works: {}, flaky: {}, fails: { attempts: 1 }, 'BPMN error': {}, tried: { attempts: 3, backoff: { from: 100 } } };
    const { value } = await ctx.step(name, code, tries[leaf.mode]);
    this.confirm(path);
    return value;
  }

  /** Returns how often it has begun. */
  #stepBegins(path: string, key: string): number {
    if (this.#confirmed.has(path)) this.#around.fail(`the confirmed step ${path} runs again`);
    if ((this.#keys.get(path) ?? key) !== key) this.#around.fail(`the step ${path} has the keys ${this.#keys.get(path)} and ${key}`);
    this.#keys.set(path, key);
    const runs = (this.#runs.get(path) ?? 0) + 1;
    this.#runs.set(path, runs);
    return runs;
  }

  #publish(path: string, correlationKey: string, delayMs: number): void {
    if (this.#published.has(path)) return;
    this.#published.add(path);
    this.#around.publish({ name: 'news', correlationKey, timeToLive: DAY_MS, variables: { path } }, delayMs);
  }
}
