/** Divides new work among the clusters that can take it. */

/** The share of a cluster that has returned grows to its full size in this time, ms. */
export const RAMP_MS = 30_000;

/** A cluster that is active and up. */
export interface Candidate {
  readonly weight: number;
  /** Whether it is at the site of the proxy. */
  readonly isNear: boolean;
  /** From 0 to 1: how much of its full share it gets. */
  readonly ramp: number;
  /** It has no leader, is stalled, or may lack deployments. */
  readonly isDoubtful: boolean;
}

/**
 * Returns the share of each candidate. The shares add up to 1. All work goes to the first of these groups that has a member, by weight: the
 * clusters of the own site, those of other sites, those with the weight 0, the doubtful ones. The part that a ramping cluster does not get
 * yet goes to the best group of clusters that are at full size.
 */
export function sharesOf(candidates: readonly Candidate[]): number[] {
  const first = byWeight(candidates, () => true);
  const ramped = first.map((share, index) => share * (candidates[index]?.ramp ?? 0));
  const left = 1 - sum(ramped);
  const steady = byWeight(candidates, (candidate) => candidate.ramp >= 1 && rankOf(candidate) < 2);
  if (sum(steady) === 0) return sum(ramped) === 0 ? first : ramped.map((share) => share / sum(ramped));
  return ramped.map((share, index) => share + left * (steady[index] ?? 0));
}

function rankOf({ weight, isNear, isDoubtful }: Candidate): number {
  if (isDoubtful) return 3;
  return weight === 0 ? 2 : Number(!isNear);
}

function byWeight(candidates: readonly Candidate[], counts: (candidate: Candidate) => boolean): number[] {
  const best = Math.min(...candidates.filter(counts).map(rankOf));
  const weights = candidates.map((candidate) => (counts(candidate) && rankOf(candidate) === best ? candidate.weight || 1 : 0));
  const total = sum(weights) || 1;
  return weights.map((weight) => weight / total);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}

/**
 * Chooses by share, evenly spread: the smooth weighted round robin of nginx. It can stay with one member for a run of
 * choices, which the others then make up for.
 */
export class Rotation<T> {
  readonly #credits = new Map<T, number>();
  #shares: readonly (readonly [T, number])[] = [];
  #last: T | undefined;
  /** Choices that may still go to `#last`. */
  #runLeft = 0;

  /** Members that stay keep their place in the turn. */
  update(shares: readonly (readonly [T, number])[]): void {
    this.#shares = shares.filter(([, share]) => share > 0);
    for (const member of this.#credits.keys()) if (this.shareOf(member) === 0) this.#credits.delete(member);
    this.endRun();
  }

  shareOf(member: T): number {
    return this.#shares.find(([one]) => one === member)?.[1] ?? 0;
  }

  /** Chooses a member. A run of choices that begins here lasts for at most that member's share of `cycle` choices. */
  next(cycle: number): T | undefined {
    let richest: T | undefined;
    let richestShare = 0;
    let highest = Number.NEGATIVE_INFINITY;
    for (const [member, share] of this.#shares) {
      const credit = (this.#credits.get(member) ?? 0) + share;
      this.#credits.set(member, credit);
      if (credit <= highest) continue;
      richest = member;
      richestShare = share;
      highest = credit;
    }
    if (this.#runLeft < 1) {
      this.#last = richest;
      this.#runLeft = cycle * richestShare;
    }
    this.#runLeft--;
    const chosen = this.#last;
    if (chosen !== undefined) this.#credits.set(chosen, (this.#credits.get(chosen) ?? 0) - 1);
    return chosen;
  }

  endRun(): void {
    this.#runLeft = 0;
  }
}
