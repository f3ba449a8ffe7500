/**
 * The documents in the archive by which a standby replaces the cluster that it follows. Both reach the archive, so they need no connection
 * to each other. A timeline is one unbroken history of a cluster, and a promotion replaces it with a successor.
 *
 * Each timeline has one promotion document. In the state `promoted` it is a fence: the brokers of that timeline stop when they read it. A
 * restored cluster writes the same fence when it resumes. These documents never expire, because a former site may return at any time.
 *
 * The promotion document is overwritten as the promotion goes on, so rivals (other standbys, a restored cluster, a cancellation) could
 * overwrite each other. Each therefore first creates a claim, a write-once document, and then writes what the winning claim says. There is
 * a claim for each attempt, and one for the cut: the positions at which the successor takes over. Readers need claims only if the promotion
 * document is damaged or gone. Earlier releases do not know claims.
 */
import type { ArchiveStore } from '../stores/archive-store.ts';
import { createDocument, DamagedObject, getDocument, ignoreDamage, putDocument } from './objects.ts';

/** The last attempt to replace a timeline. */
export interface Promotion {
  /** `requested`: the cluster shall take no commands. `promoted`: it must stop for good. */
  readonly state: 'requested' | 'canceled' | 'promoted';
  /** Counts from 1. */
  readonly attempt: number;
  readonly isPlanned: boolean;
  /** The timeline that the standby begins. */
  readonly successor: string;
  /** By partition id - 1: the last command that the successor has. Undefined until that is decided; empty after a restore. */
  readonly cutPositions?: readonly number[];
}

/** Resolves with undefined if there has been no attempt. Rejects with a {@link DamagedObject} if damage leaves the outcome open. */
export async function getPromotion(store: ArchiveStore, timeline: string): Promise<Promotion | undefined> {
  const key = keyOf(timeline);
  try {
    return await getDocument<Promotion>(store, key);
  } catch (error) {
    if (!(error instanceof DamagedObject)) throw error;
    const claimed = await claimedFence(store, timeline);
    if (claimed !== undefined) return claimed;
    throw new DamagedObject(
      key,
      `${key} in the archive ${store.location} is damaged, so it is unknown whether timeline ${timeline} was replaced: put it back from a copy of the archive. Delete it only if no standby or restored copy has replaced that timeline`,
    );
  }
}

export function putPromotion(store: ArchiveStore, timeline: string, promotion: Promotion): Promise<void> {
  return putDocument(store, keyOf(timeline), promotion);
}

/**
 * Ends an attempt with the outcome in `wish`, `promoted` or `canceled`, unless a rival has ended it first. Resolves with the winning
 * outcome. The loser writes that outcome too, because the winner may have died. If `wish` has cut positions, the cut is claimed as well.
 */
export async function decidePromotion(store: ArchiveStore, timeline: string, wish: Promotion): Promise<Promotion> {
  const { cutPositions, ...fence } = wish;
  const claimed = await createDocument<Promotion>(store, claimKey(timeline, wish.attempt), fence);
  const found = await getPromotion(store, timeline);
  // An earlier release, or a standby that was promoted with `--as-is`, writes its fence without a claim of the attempt.
  const outcome = found?.state === 'promoted' ? found : claimed;
  if (outcome.state === 'promoted' && outcome.successor === wish.successor && cutPositions !== undefined)
    return decideCut(store, timeline, wish);
  const isOutdated = claimed.state === 'canceled' && (found?.attempt ?? 0) > claimed.attempt;
  if (outcome === claimed && !isOutdated) await putPromotion(store, timeline, claimed);
  return outcome;
}

/**
 * Records the cut of a successor that is ready to run, unless a rival has been faster. Resolves with the promotion that counts.
 * It overrides a fence without a cut: that standby has not served anybody yet, while one that was promoted without the archive may have.
 */
export async function decideCut(store: ArchiveStore, timeline: string, wish: Promotion): Promise<Promotion> {
  const outcome = await createDocument(store, claimKey(timeline, 'cut'), wish);
  await putPromotion(store, timeline, outcome);
  return outcome;
}

/** Like {@link decideCut}, but it writes nothing if the promotion is sound and has a cut. */
export async function ensureCut(store: ArchiveStore, timeline: string, wish: Promotion): Promise<Promotion> {
  const last = await getDocument<Promotion>(store, keyOf(timeline)).catch(ignoreDamage);
  return last?.cutPositions === undefined ? decideCut(store, timeline, wish) : last;
}

/**
 * Rebuilds the fence from the claims; undefined if none says `promoted`. A canceled attempt does not prove that there is no fence, because
 * a later attempt may have no claim. The claim of the cut overrides those of attempts, and is listed last.
 */
export async function claimedFence(store: ArchiveStore, timeline: string): Promise<Promotion | undefined> {
  let fence: Promotion | undefined;
  for await (const { key } of store.list(`claims/${timeline}/`)) {
    const claim = await getDocument<Promotion>(store, key).catch(ignoreDamage);
    if (claim?.state === 'promoted') fence = claim;
  }
  return fence;
}

function claimKey(timeline: string, subject: number | 'cut'): string {
  return `claims/${timeline}/${subject}.json`;
}

function keyOf(timeline: string): string {
  return `promotions/${timeline}.json`;
}
