/** Runs one random program on the engine and in the interpreter, with the same order of completions, and compares the two. */
import { setImmediate } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Resource } from '@millrace/bpmn';
import { createSeededRandom, type Random } from '../../../../broker/src/shell/platform/random.ts';
import { chance, pick, weighted } from '../../../simulation/fuzz/choice.ts';
import { EngineInstance, type Open } from './engine-instance.ts';
import { Generator } from './generator.ts';
import { Interpreter, Thrown, type Wait } from './interpreter.ts';
import { define } from './program.ts';
import { DECISION, namesOf, resultOf, startOf } from './vocabulary.ts';

/** A run that is still right after so many completions is given up. */
const COMPLETIONS_MAX = 300;

/** Lower seeds make programs without signals, compensation and event sub-processes. */
const EVENTS_FROM_SEED = 2_000;
/** Odd seeds from here on make loops without `shared`. All their variables exist from the start, so all are written through. */
const WRITE_THROUGH_FROM_SEED = 3_000;

export interface Played {
  readonly verdict: 'agrees' | 'refused' | 'too long' | 'ambiguous' | 'fault';
  /** For a fault: what is wrong, the completions, and the program. */
  readonly report: string;
}

/** `tamper` plants a bug in each BPMN file. */
export async function play(seed: number, tamper = (xml: string) => xml): Promise<Played> {
  const random = createSeededRandom(seed);
  const names = namesOf(random);
  const writesThrough = seed >= WRITE_THROUGH_FROM_SEED && seed % 2 === 1;
  const generator = new Generator(random, names, seed >= EVENTS_FROM_SEED, writesThrough);
  const program = generator.program();
  const variables = { ...(writesThrough && Object.fromEntries(names.map((name) => [name, 0]))), ...startOf(random, names) };
  const signal = seed >= EVENTS_FROM_SEED && chance(random, 0.2) ? 'go' : undefined;
  const log = [`start ${JSON.stringify(variables)}`];
  try {
    const files: Resource[] = (await define('main', program, signal).toResources()).map((one) => ({
      ...one,
      content: tamper(one.content),
    }));
    const engine = new EngineInstance();
    expectSame('the warnings', engine.deploy([...files, { name: 'pair.dmn', content: DECISION }]), []);
    if (signal === undefined) engine.start('main', variables);
    else engine.startBySignal(signal, variables);
    return { verdict: await run({ random, names, engine, interpreter: new Interpreter(program, variables), log }), report: '' };
  } catch (error) {
    if (generator.hasTrap && error instanceof RangeError && /for ever|several runs/.test(error.message))
      return { verdict: 'refused', report: '' };
    return { verdict: 'fault', report: [`seed ${seed}: ${String(error)}`, ...log, JSON.stringify(program)].join('\n') };
  }
}

interface Run {
  readonly random: Random;
  readonly names: readonly string[];
  readonly engine: EngineInstance;
  readonly interpreter: Interpreter;
  readonly log: string[];
}

async function run(both: Run): Promise<Played['verdict']> {
  const { engine, interpreter } = both;
  for (let count = 0; count < COMPLETIONS_MAX; count++) {
    await setImmediate();
    const [open, waits] = [engine.open, interpreter.waits];
    const addresses = (all: readonly { address: string }[]) => all.map(({ address }) => address).sort();
    expectSame('the incidents', engine.incidents, []);
    expectSame('what is open', addresses(open), addresses(waits));
    if (open.length > 0) {
      if (interpreter.isAmbiguous) return 'ambiguous';
      complete(both, open, waits);
      continue;
    }
    if (engine.result === undefined) throw new Error('the instance waits for nothing, and never ends');
    expectSame('the variables at the end', engine.result, interpreter.result);
    return 'agrees';
  }
  return 'too long';
}

function complete({ random, names, engine, interpreter, log }: Run, open: readonly Open[], waits: readonly Wait[]): void {
  // Those with one address are in the same order in both lists.
  const waitOf = (key: number): Wait | undefined => {
    const address = open.find((one) => one.key === key)?.address;
    const place = open.filter((one) => one.address === address).findIndex((one) => one.key === key);
    return waits.filter((one) => one.address === address)[place];
  };
  const chosen = weighted(
    random,
    open.map((one) => [one.kind === 'JOB' ? 5 : 1, one] as const),
  );
  const wait = waitOf(chosen.key);
  if (chosen.kind === 'MESSAGE') expectSame(`the correlation key of ${chosen.address}`, chosen.correlationKey, wait?.sees());
  if (chosen.kind === 'JOB')
    for (const [key, seen] of engine.activate(chosen.id)) expectSame(`the variables of ${waitOf(key)?.address}`, seen, waitOf(key)?.sees());
  const { codes = [], decides } = wait?.task ?? {};
  const brought = chosen.kind === 'TIMER' ? {} : { ...resultOf(random, names), ...(decides && { [decides]: chance(random, 0.6) }) };
  const code = codes.length > 0 && chance(random, 0.3) ? pick(random, codes) : undefined;
  log.push(`${chosen.address} ${code ?? 'done'} ${JSON.stringify(brought)}`);
  if (chosen.kind === 'SIGNAL') {
    engine.finish(chosen, brought);
    return interpreter.broadcast(chosen.id, brought);
  }
  if (code === undefined) return waitOf(engine.finish(chosen, brought))?.finish(brought);
  engine.throwError(chosen, code, brought);
  wait?.finish(new Thrown(code, brought));
}

function expectSame(what: string, found: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(found, expected))
    throw new Error(`${what}:\n  engine      ${JSON.stringify(found)}\n  interpreter ${JSON.stringify(expected)}`);
}
