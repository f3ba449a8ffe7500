/** Tells whether figures grow during a long run. */
import { median } from '../../../tools/bench/pairs.mjs';

/** A figure is flat up to this ratio of the last quarter to the second. One that grows in proportion to the time has 2.3. */
const GROWTH_MAX = 1.15;
/** Fewer samples say nothing about a trend. */
const SAMPLES_MIN = 8;

export interface Trend {
  readonly figure: string;
  readonly secondQuarter: number;
  readonly lastQuarter: number;
  readonly verdict: 'flat' | 'grows' | 'too short';
}

/** Compares the medians of two quarters of the samples. The first one is left out: code is compiled and caches fill meanwhile. */
export function trendsOf(samples: readonly Readonly<Record<string, number>>[], figures: readonly string[]): Trend[] {
  const at = (quarters: number): number => Math.round((samples.length * quarters) / 4);
  return figures.map((figure) => {
    const values = samples.map((sample) => sample[figure] ?? Number.NaN);
    const secondQuarter = median(values.slice(at(1), at(2)));
    const lastQuarter = median(values.slice(at(3)));
    const verdict = lastQuarter <= secondQuarter * GROWTH_MAX ? 'flat' : 'grows';
    return { figure, secondQuarter, lastQuarter, verdict: samples.length < SAMPLES_MIN ? 'too short' : verdict };
  });
}
