/**
 * Compares clusters for weighted rendezvous hashing (Schindelhauer and Schomaker, 2005), which divides routing keys among the clusters of a
 * fleet. Each cluster has a hash score for the key, and the highest `weight / -log(score)` wins. All machines must agree, and `Math.log`
 * may differ between them, so the arithmetic uses only whole numbers below 2^53. For the same reason it must never change.
 */

/** Weights by cluster id. A cluster beyond the end of the list has {@link DEFAULT_WEIGHT}, so an empty list means equal weights. */
export type Weights = readonly number[];

export const DEFAULT_WEIGHT = 100;

/** The precision of the fixed-point logarithm: the fractional bits of the result, and the bits of the argument that are used. */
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
