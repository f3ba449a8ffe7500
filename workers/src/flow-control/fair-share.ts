/**
 * Weighted fair sharing of a worker's free credits (job slots) among sources of jobs. The next credit goes to the source that uses the
 * least of its share.
 */

/** A source that wants credits. */
export interface Claim {
  /** Its part of the credits, relative to others, above 0. */
  readonly share: number;
  /** Credits that it holds or has requested. */
  readonly used: number;
  /** The credits that it has been given, divided by its share, as in stride scheduling. It breaks ties between claims. */
  pass: number;
}

/** What is to be shared, and how to ask a claim. */
export interface ShareOptions<C> {
  /** Free credits. */
  readonly free: number;
  /** Credits one job of the claim costs, at least 1. */
  weightOf(claim: C): number;
  /** Jobs the claim wants, 0 or more. */
  wantOf(claim: C): number;
}

interface Candidate<C extends Claim> {
  readonly claim: C;
  readonly weight: number;
  want: number;
  used: number;
}

/**
 * Returns how many jobs each claim is granted, and updates only `pass`. When the next claim needs more credits than are free, sharing stops
 * and the rest is saved for it. Otherwise light jobs would starve heavy ones.
 */
export function shareOut<C extends Claim>(claims: readonly C[], options: ShareOptions<C>): Map<C, number> {
  const grants = new Map<C, number>();
  const open = claims
    .map((claim) => ({ claim, weight: options.weightOf(claim), want: options.wantOf(claim), used: claim.used }))
    .filter(({ want }) => want >= 1);
  // Raise lagging passes, so that a claim that was idle or slow cannot catch up in a burst.
  const passMin = Math.max(...open.map(({ claim, weight }) => claim.pass - weight / claim.share));
  for (const { claim } of open) claim.pass = Math.max(claim.pass, passMin);
  for (let { free } = options; open.length > 0;) {
    const next = open.reduce((first, other) => (goesBefore(other, first) ? other : first));
    const { claim, weight } = next;
    if (free < weight) break;
    const jobs = open.length > 1 ? 1 : Math.min(next.want, Math.floor(free / weight));
    grants.set(claim, (grants.get(claim) ?? 0) + jobs);
    free -= jobs * weight;
    claim.pass += weight / claim.share;
    next.used += jobs * weight;
    next.want -= jobs;
    if (next.want < 1) open.splice(open.indexOf(next), 1);
  }
  return grants;
}

/** Usage decides only if it differs by a whole job, and otherwise the pass does. So shares hold over time even with very few credits. */
function goesBefore(one: Candidate<Claim>, other: Candidate<Claim>): boolean {
  return isOneJobBehind(one, other) || (!isOneJobBehind(other, one) && one.claim.pass < other.claim.pass);
}

function isOneJobBehind(one: Candidate<Claim>, other: Candidate<Claim>): boolean {
  return (one.used + one.weight) / one.claim.share <= other.used / other.claim.share;
}
