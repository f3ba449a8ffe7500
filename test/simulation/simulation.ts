/** What all simulators have in common: how a seed runs, what it tells, and how a planted bug is searched. */
import { BROKEN_PROMISE } from './broken-promise.ts';

/** What a run tells. Its further members that are numbers are added up over all seeds, as its marks are. */
export interface Outcome {
  /** The broken promise; empty if there is none. */
  readonly failure: string;
  readonly virtualMs: number;
  /** Equal seeds give equal ones. */
  readonly hash: number | string;
  readonly story: readonly string[];
  /** How often each event has happened that a test or a reader of the sums wants to know of. */
  readonly marks?: Readonly<Record<string, number>>;
}

export type Run<Told extends Outcome = Outcome> = (seed: number) => Told | Promise<Told>;

/** A fault that a simulator must find. Its knobs or its scenario force the situation, so that most seeds show it. */
export interface Bug {
  readonly name: string;
  /** Only for simulators of one core, whose seeds are cheap: the search begins here. Default: 1. */
  readonly seed?: number;
  /** The directed script that shows it. */
  readonly scenario?: string;
  /** Other failures do not count. Default: any broken promise, but no crash of the simulator. */
  readonly breaks?: RegExp;
}

/** Runs a seed in the situation of a bug. */
export type RunPlanted<Planted extends Bug> = (bug: Planted, seed: number) => Outcome | Promise<Outcome>;

/** The first of some seeds that shows a bug, and its failure. Without such a seed: the other failures that were seen. */
export async function findBug<Planted extends Bug>(
  bug: Planted,
  run: RunPlanted<Planted>,
  from: number,
  seeds: number,
): Promise<{ readonly seed?: number; readonly failure: string }> {
  const others: string[] = [];
  for (let seed = from; seed < from + seeds; seed++) {
    const { failure } = await run(bug, seed);
    if ((bug.breaks ?? BROKEN_PROMISE).test(failure)) return { seed, failure };
    if (failure !== '') others.push(`seed ${seed}: ${failure}`);
  }
  return { failure: others.join('\n') };
}
