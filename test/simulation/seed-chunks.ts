/**
 * Runs seeds in chunks, in this process or in several. The processes take the next chunk when they have
 * finished one, so that long seeds do not keep the others waiting.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { failureOf } from './broken-promise.ts';
import type { Outcome, Run } from './simulation.ts';

/** One seed in so many runs twice and must go the same way both times. */
const REPEATED_EVERY = 10;
const HOUR_MS = 3_600_000;
/** Numbers of an outcome that count nothing. */
const NOT_SUMMED: ReadonlySet<string> = new Set(['seed', 'hash', 'virtualMs']);

/** Seeds in a row. */
export interface Chunk {
  readonly from: number;
  readonly seeds: number;
  /** Otherwise the chunk ends at the first seed that fails. */
  readonly keepsGoing?: boolean;
}

export interface FailedSeed {
  readonly seed: number;
  readonly failure: string;
}

/** What a chunk has shown. */
export interface ChunkResult {
  /** Sums over all seeds that ran: the seeds, the virtual hours, and the counts of the simulation. */
  readonly sums: Readonly<Record<string, number>>;
  readonly failed: readonly FailedSeed[];
}

/** Something that runs one chunk at a time. */
export interface Lane {
  run(chunk: Chunk): Promise<ChunkResult>;
  stop(): void;
}

export async function runChunk(run: Run, { from, seeds, keepsGoing = false }: Chunk): Promise<ChunkResult> {
  const sums: Record<string, number> = {};
  const failed: FailedSeed[] = [];
  for (let seed = from; seed < from + seeds && (keepsGoing || failed.length === 0); seed++) {
    // An error that reaches no promise would end the process, and nobody would know the seed.
    let stray = '';
    const onStray = (error: unknown): void => void (stray ||= `nobody handles this error: ${failureOf(error)}`);
    process.on('uncaughtException', onStray);
    const failure = await judge(run, seed, sums).catch(failureOf);
    process.off('uncaughtException', onStray);
    if (stray !== '' || failure !== '') failed.push({ seed, failure: stray || failure });
  }
  return { sums, failed };
}

/** Runs a seed, and adds its counts. Resolves with its failure. */
async function judge(run: Run, seed: number, sums: Record<string, number>): Promise<string> {
  const outcome: Outcome = await run(seed);
  for (const [name, value] of Object.entries({ seeds: 1, virtualHours: outcome.virtualMs / HOUR_MS, ...outcome, ...outcome.marks }))
    if (typeof value === 'number' && !NOT_SUMMED.has(name)) sums[name] = (sums[name] ?? 0) + value;
  if (outcome.failure !== '' || seed % REPEATED_EVERY !== 0) return outcome.failure;
  return (await run(seed)).hash === outcome.hash ? '' : 'the second run went another way than the first';
}

/** Runs chunks in this process. */
export function ownLane(run: Run): Lane {
  return { run: (chunk) => runChunk(run, chunk), stop: () => undefined };
}

/** Starts a process with the options of this one that runs chunks of a simulation; see main-process.ts. */
export function processLane(name: string): Lane {
  const child = fork(fileURLToPath(new URL('main-process.ts', import.meta.url)), [name]);
  const ended = once(child, 'exit').then(([code, signal]) => {
    throw new Error(`Expected a process that runs seeds, but it ended with ${signal ?? `code ${code}`}`);
  });
  // It also ends when it is told to, and then nobody waits.
  ended.catch(() => undefined);
  return {
    async run(chunk) {
      child.send(chunk);
      const [result] = await Promise.race([once(child, 'message'), ended]);
      return result as ChunkResult;
    },
    stop: () => child.disconnect(),
  };
}
