/** Random handlers as trees, and the one function that runs them: with durable steps, or as ordinary code. */
import { crc32 } from 'node:zlib';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { pick } from '../workers/plan.ts';

/** `flaky`: it fails at first, and relies on the attempts of its job. `tried`: it fails twice, and has three tries. */
export type StepMode = 'works' | 'fails' | 'BPMN error' | 'flaky' | 'tried';
export type WaitMode = 'comes early' | 'comes late' | 'times out';

export type Leaf = { readonly name: string } & (
  | { readonly kind: 'step'; readonly mode: StepMode; readonly ms: number }
  | { readonly kind: 'sleep'; readonly ms: number }
  | { readonly kind: 'wait'; readonly mode: WaitMode; readonly ms: number }
  | { readonly kind: 'call'; readonly fails: boolean }
  /** A wait that loses each race. */
  | { readonly kind: 'never' }
);

/** `first`: it waits for all branches, and ends like the one that has ended first. */
type Parallel = 'all' | 'race' | 'first';

export type Part =
  | Leaf
  | { readonly kind: 'sequence' | Parallel; readonly name: string; readonly parts: readonly Part[] }
  | { readonly kind: 'try'; readonly name: string; readonly body: Part; readonly onError?: Part }
  | { readonly kind: 'loop'; readonly name: string; readonly times: number; readonly body: Part };

const DEPTH_MAX = 3;
/** Equal and close times make close races. */
const TIMES_MS = [0, 0, 5, 20, 300, 300, 310, 1_500];

interface Place {
  readonly depth: number;
  /** An error is caught. */
  readonly isCaught: boolean;
  /** An error may be caught, or belong to a loser. */
  readonly mayGoOn: boolean;
}

export function drawProgram(random: Random): Part {
  let count = 0;
  const leaf = ({ isCaught, mayGoOn }: Place): Leaf => {
    const [name, ms] = [`n${++count}`, pick(random, TIMES_MS)];
    const kind = pick(random, ['step', 'step', 'step', 'step', 'sleep', 'wait', 'call'] as const);
    if (kind === 'sleep') return { kind, name, ms: ms * pick(random, [1, 5]) };
    if (kind === 'wait') return { kind, name, ms, mode: pick(random, ['comes early', 'comes late', 'times out'] as const) };
    if (kind === 'call') return { kind, name, fails: isCaught && random.integer(3) === 0 };
    const failing: readonly StepMode[] = isCaught ? ['fails', 'fails', 'BPMN error'] : mayGoOn ? [] : ['flaky'];
    return { kind, name, ms, mode: pick(random, ['works', 'works', 'works', 'works', 'tried', ...failing]) };
  };
  const part = (place: Place): Part => {
    // The handler goes on after this failure without a further step, so an old journal lacks the failure for a while.
    if (place.depth > 1 && random.integer(5) === 0) {
      const body = { kind: 'step', name: `n${++count}`, mode: 'fails', ms: pick(random, TIMES_MS) } as const;
      return { kind: 'try', name: `n${++count}`, body };
    }
    if (place.depth > 0 && (place.depth >= DEPTH_MAX || random.integer(4) === 0)) return leaf(place);
    const name = `n${++count}`;
    const kind = place.depth === 0 ? 'sequence' : pick(random, ['sequence', 'all', 'race', 'race', 'first', 'try', 'try', 'loop'] as const);
    const inner = { ...place, depth: place.depth + 1, mayGoOn: place.mayGoOn || kind === 'race' || kind === 'first' };
    if (kind === 'loop') return { kind, name, times: 2 + random.integer(2), body: part(inner) };
    if (kind === 'try')
      return { kind, name, body: part({ ...place, isCaught: true, mayGoOn: true, depth: Math.max(place.depth, 1) }), onError: leaf(inner) };
    const parts = Array.from({ length: 2 + random.integer(2) }, () => part(inner));
    if (kind === 'race' && random.integer(4) === 0) parts.unshift({ kind: 'never', name: `n${++count}` });
    return { kind, name, parts };
  };
  return part({ depth: 0, isCaught: false, mayGoOn: false });
}

/** A value that depends on all that it is made of. */
export const mix = (...values: readonly unknown[]): number => crc32(values.join());

/** By the path of each race, and of each failed `all`: the branch that decided it. */
type Winners = Record<string, number>;

export type Outcome = { readonly value: number; readonly winners: Winners };

export interface Runtime {
  /** `name` repeats in a loop where an old journal allows it; `path` never does. Rejects with an error whose message is the same in each run. */
  leaf(leaf: Leaf, name: string, path: string, value: number): Promise<number>;
  /** Ordinary code runs only the branch that has won with durable steps. */
  readonly forced?: Winners;
}

/** Whether a branch can still run when the next pass of a loop begins. Its names must then differ from pass to pass. */
function hasBranches(part: Part): boolean {
  if (part.kind === 'try') return hasBranches(part.body);
  if (part.kind === 'loop') return hasBranches(part.body);
  return 'parts' in part && (part.kind !== 'sequence' || part.parts.some(hasBranches));
}

/** Each part gets the value of the part before it, so one wrong result or winner changes the end. */
export async function interpret(program: Part, runtime: Runtime): Promise<Outcome> {
  const winners: Winners = {};
  const branches = async (kind: Parallel, parts: readonly Part[], path: string, begin: (part: Part) => Promise<number>) => {
    const forced = parts[runtime.forced?.[path] ?? -1];
    const note = (part: Part) => (winners[path] ??= parts.indexOf(part));
    const running = (forced ? [forced] : parts).map((part) =>
      begin(part).then(
        (value) => (kind !== 'all' && note(part), value),
        (error: Error) => (note(part), Promise.reject(error)),
      ),
    );
    if (kind === 'all') return mix(await Promise.all(running));
    const first = Promise.race(running);
    if (kind === 'first') await Promise.allSettled([first, ...running]);
    return first;
  };
  const run = async (part: Part, given: number, suffix: string, passes: string): Promise<number> => {
    const path = part.name + passes;
    let value = given;
    switch (part.kind) {
      case 'sequence':
        for (const next of part.parts) value = await run(next, value, suffix, passes);
        return value;
      case 'loop':
        for (let pass = 0; pass < part.times; pass++)
          value = await run(part.body, value, hasBranches(part.body) ? `${suffix}#${pass}` : suffix, `${passes}#${pass}`);
        return value;
      case 'try':
        try {
          return await run(part.body, value, suffix, passes);
        } catch (error) {
          value = mix(value, (error as Error).message);
          return part.onError ? run(part.onError, value, suffix, passes) : value;
        }
      case 'all':
      case 'race':
      case 'first':
        return branches(part.kind, part.parts, path, (branch) => run(branch, value, suffix, passes));
      default:
        return runtime.leaf(part, part.name + suffix, path, value);
    }
  };
  return { value: await run(program, 0, '', ''), winners };
}

/** What each leaf gives in ordinary code. */
async function ordinaryLeaf(leaf: Leaf, _name: string, path: string, value: number): Promise<number> {
  if (leaf.kind === 'never') throw new Error(`${path} has won a race`);
  if (leaf.kind === 'step' ? leaf.mode === 'fails' || leaf.mode === 'BPMN error' : leaf.kind === 'call' && leaf.fails)
    throw new Error(leaf.kind === 'call' ? 'refused' : `${path} refuses ${value}`);
  if (leaf.kind === 'wait') return mix(value, leaf.mode === 'times out' ? undefined : path);
  return leaf.kind === 'sleep' ? value : mix(value, leaf.kind === 'step' ? path : 'child');
}

/** Says how the outcome of a durable run differs from that of ordinary code with the same winners. Undefined if it does not. */
export async function differenceFromOrdinary(program: Part, outcome: Outcome): Promise<string | undefined> {
  const ordinary = await interpret(program, { leaf: ordinaryLeaf, forced: outcome.winners }).catch(String);
  if (typeof ordinary !== 'string' && ordinary.value === outcome.value) return undefined;
  return `the result is ${JSON.stringify(outcome)}, but that of ordinary code ${JSON.stringify(ordinary)}`;
}
