/** Measures what clients and the surviving site notice of a lost site. */
import type { BrokerProcess } from '../support/broker-process.ts';
import type { Create } from './fleet-load.ts';

/** A create that takes longer was held up by the fault, in milliseconds. */
const PROMPT_MS = 1_000;

/**
 * The time from a fault until new work is confirmed again, in milliseconds. One lucky call does not count: it is the
 * first confirmation after the last create that failed or was held up. Infinity if that is the last one.
 *
 * @param endMs when the site came back. Creates of the second before are not judged
 */
export function recoveryMs(creates: readonly Create[], failedAtMs: number, endMs: number): number {
  const judged = creates.filter(({ sentMs }) => sentMs >= failedAtMs && sentMs < endMs - PROMPT_MS);
  const lastBad = judged.findLastIndex(({ sentMs, confirmed }) => confirmed === undefined || confirmed.atMs - sentMs > PROMPT_MS);
  return Math.min(...judged.slice(lastBad + 1).map(({ confirmed }) => confirmed?.atMs ?? Infinity)) - failedAtMs;
}

/** By how much a counter grows in a second while something runs, summed over its labels and over processes. */
export async function rateOf(processes: readonly BrokerProcess[], counter: string, during: Promise<unknown>): Promise<number> {
  const total = async (): Promise<number> => {
    const pages = await Promise.all(processes.map(async ({ management }) => (await fetch(`http://${management}/metrics`)).text()));
    const samples = pages.flatMap((page) => page.split('\n')).filter((line) => line.startsWith(`${counter}{`));
    return samples.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  };
  const startMs = performance.now();
  const before = await total();
  await during;
  return (((await total()) - before) * 1000) / (performance.now() - startMs);
}
