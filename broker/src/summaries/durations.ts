/** Histograms of durations. All have the same bins, so those of times, partitions and clusters can be added. */

/** With four bins for each doubling, an estimated quantile is off by at most 19 %. */
const BINS_PER_DOUBLING = 4;
/** Its upper bound is 2^44 ms, more than 500 years. */
const LAST_BIN = 44 * BINS_PER_DOUBLING + 1;

/** How long some things took. */
export interface Durations {
  /** Milliseconds. Null: nothing was measured. */
  readonly p50Ms: number | null;
  readonly p95Ms: number | null;
  /** How many took at most so many milliseconds, and longer than the bound of the bin before. Empty bins are left out. */
  readonly counts: Readonly<Record<string, number>>;
}

/** A negative duration, after a clock was set back, counts as 0. */
export function binOf(ms: number): number {
  return ms < 1 ? 0 : Math.min(LAST_BIN, 1 + Math.ceil(Math.log2(ms) * BINS_PER_DOUBLING));
}

/** The longest duration of a bin, in whole milliseconds. */
export function boundOf(bin: number): number {
  return bin === 0 ? 0 : Math.floor(2 ** ((bin - 1) / BINS_PER_DOUBLING));
}

export function durationsOf(counts: Durations['counts']): Durations {
  const bins = Object.entries(counts).map(([bound, count]) => [Number(bound), count] as const);
  bins.sort(([left], [right]) => left - right);
  return { p50Ms: quantileOf(bins, 0.5), p95Ms: quantileOf(bins, 0.95), counts };
}

export function addedDurations(all: readonly Durations[]): Durations {
  const added: Record<string, number> = {};
  for (const { counts } of all) for (const [bound, count] of Object.entries(counts)) added[bound] = (added[bound] ?? 0) + count;
  return durationsOf(added);
}

/** Takes the durations of a bin as spread evenly over it. */
function quantileOf(bins: readonly (readonly [bound: number, count: number])[], share: number): number | null {
  let rank = Math.ceil(share * bins.reduce((sum, [, count]) => sum + count, 0));
  for (const [bound, count] of bins) {
    if (rank <= count) {
      const lowest = bound === 0 ? 0 : boundOf(binOf(bound) - 1) + 1;
      return Math.round(lowest + ((bound - lowest) * (rank - 0.5)) / count);
    }
    rank -= count;
  }
  return null;
}
