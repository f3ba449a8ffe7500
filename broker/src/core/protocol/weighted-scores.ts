/**
 * Weighted rendezvous hashing (Schindelhauer and Schomaker, 2005): the highest `weight / -log(score)` wins. `Math.log` may differ
 * between machines, so all is counted in whole numbers below 2^53. It must never change, like the hash.
 */

/** By cluster id. A cluster beyond its end has {@link DEFAULT_WEIGHT}, so an empty list means equal weights. */
export type Weights = readonly number[];

export const DEFAULT_WEIGHT = 100;

/** Binary digits of a logarithm behind the point, and of the number that it is taken of. */
const FRACTION_BITS = 20;
const MANTISSA_BITS = 26;

export function weightOf(weights: Weights, clusterId: number): number {
  return weights[clusterId] ?? DEFAULT_WEIGHT;
}

export function areSameWeights(one: Weights, other: Weights): boolean {
  return one.length === other.length && one.every((weight, id) => weight === other[id]);
}

/** Is positive if the first score wins. Scores have 32 bits. With equal weights, and in a tie, the higher one wins. */
export function compareScores(score: number, weight: number, otherScore: number, otherWeight: number): number {
  const lead = weight === otherWeight ? 0 : weight * distanceOf(otherScore) - otherWeight * distanceOf(score);
  return lead || score - otherScore;
}

/** -log2(score / 2^32) in fixed point, by repeated squaring. It is positive, and never rises with the score. */
function distanceOf(score: number): number {
  const zeros = Math.clz32(score || 1);
  let mantissa = ((score || 1) << zeros) >>> (32 - MANTISSA_BITS);
  let logarithm = 31 - zeros;
  for (let bit = 0; bit < FRACTION_BITS; bit++) {
    mantissa = Math.floor((mantissa * mantissa) / 2 ** (MANTISSA_BITS - 1));
    const digit = mantissa >>> MANTISSA_BITS;
    mantissa >>>= digit;
    logarithm = 2 * logarithm + digit;
  }
  return 32 * 2 ** FRACTION_BITS - logarithm;
}
